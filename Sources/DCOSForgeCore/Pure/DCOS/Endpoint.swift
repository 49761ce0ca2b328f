package import ForgeModel

/// A web UI of the cluster on one master.
package struct Endpoint: Hashable, Sendable {
  package enum Service: String, CaseIterable, Sendable {
    case dashboard = "Dashboard"
    case exhibitor = "Exhibitor"
    case marathon = "Marathon"
    case mesos = "Mesos"

    fileprivate var portAndPath: String {
      switch self {
      case .dashboard: "/"
      case .exhibitor: ":8181/exhibitor/v1/ui/index.html"
      case .marathon: ":8080/"
      case .mesos: ":5050/"
      }
    }
  }

  package var service: Service
  package var node: NodeName
  package var url: String

  package init(_ service: Service, on node: NodeSpec) {
    self.service = service
    self.node = node.name
    url = "http://\(node.address)\(service.portAndPath)"
  }

  package static func list(of spec: ClusterSpec) -> [Endpoint] {
    Service.allCases.flatMap { service in
      spec.nodes(.master).map { Endpoint(service, on: $0) }
    }
  }
}
