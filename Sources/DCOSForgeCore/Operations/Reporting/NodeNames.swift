import ForgeModel

/// The cluster file's name for each address. Mesos knows the nodes only by their addresses.
struct NodeNames {
  private let names: [String: NodeName]

  init(_ spec: ClusterSpec) {
    names = Dictionary(spec.nodes.map { ($0.address.description, $0.name) }) { one, _ in one }
  }

  subscript(address: String) -> NodeName? { names[address] }
}
