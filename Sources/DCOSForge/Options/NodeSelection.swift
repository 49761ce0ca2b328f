import ArgumentParser
import ForgeModel
import ForgeNodeProtocol
import ForgeWorkflows

struct NodeSelection: ParsableArguments {
  @Option(
    name: .customLong("node"),
    help: ArgumentHelp(
      "Select a node or node set, such as lxb00[1-3]; repeatable.", valueName: "node"),
    completion: Completions.nodes)
  var names: [String] = []

  @Option(
    name: .customLong("role"),
    help: ArgumentHelp("Select all nodes with this role; repeatable.", valueName: "role"))
  var roles: [NodeRole] = []

  @Flag(help: "Select all nodes.")
  var all = false

  /// Returns the cluster without its unselected agents. An empty selection keeps them all.
  func narrowed(_ session: Session) async throws(ForgeError) -> ClusterSpec {
    var spec = session.spec
    guard !isEmpty else { return spec }
    let chosen = Set(try await nodes(of: session).map(\.name))
    spec.nodes.removeAll { $0.role.isAgent && !chosen.contains($0.name) }
    return spec
  }

  var isEmpty: Bool { names.isEmpty && roles.isEmpty && !all }

  /// Returns the selected and named nodes in the cluster file's order. Throws if there are none.
  func nodes(named others: [String] = [], of session: Session, erasing: Bool = false)
    async throws(ForgeError) -> [NodeSpec]
  {
    let wanted = Set(try await session.nodes(named: names + others, erasing: erasing).map(\.name))
    let chosen = session.spec.nodes.filter {
      all || wanted.contains($0.name) || roles.contains($0.role)
    }
    guard !chosen.isEmpty else {
      throw ForgeError(
        .configuration, "no nodes selected",
        next: [.external(.changeArguments, "specify nodes by name, --role or --all")])
    }
    return chosen
  }

  func node(
    named other: String?, of session: Session, for command: String
  ) async throws(ForgeError) -> NodeSpec {
    let nodes = try await nodes(named: other.map { [$0] } ?? [], of: session)
    guard nodes.count == 1 else {
      throw ForgeError(
        .configuration, "\(command) takes exactly one node",
        on: nodes.map(\.name.description).joined(separator: ", "),
        next: [
          .external(.changeArguments, "use \(dcosforge: "exec") to run a command on several nodes")
        ])
    }
    return nodes[0]
  }
}

/// The arguments that limit a command to some of the agents instead of the whole cluster.
struct AgentSelection: ParsableArguments {
  @Argument(
    help: ArgumentHelp("Nodes or node sets, as for --node.", valueName: "node"),
    completion: Completions.nodes)
  var nodes: [String] = []

  @OptionGroup(title: "Limit to selected agents") var options: NodeSelection

  var selection: NodeSelection {
    var selection = options
    selection.names += nodes
    return selection
  }
}

extension Session {
  func nodes(named texts: [String], erasing: Bool = false) async throws(ForgeError) -> [NodeSpec] {
    try await spec.nodes(named: texts, erasing: erasing) { () async throws(ForgeError) in
      try await MasterQueries(spec, keys: keys, context: try context()).nodes().members
    }
  }
}
