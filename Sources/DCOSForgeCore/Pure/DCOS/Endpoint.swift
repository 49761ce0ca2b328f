package import ForgeModel

/// A web UI of the cluster on one master.
package struct Endpoint: Hashable, Sendable {
  package enum Service: String, CaseIterable, Sendable {
    case dashboard = "Dashboard"
    case exhibitor = "Exhibitor"
    case marathon = "Marathon"
    case mesos = "Mesos"

    package var port: Int {
      switch self {
      case .dashboard: 80
      case .exhibitor: 8181
      case .marathon: 8080
      case .mesos: 5050
      }
    }

    package var path: String { self == .exhibitor ? "/exhibitor/v1/ui/index.html" : "/" }

    /// The path at which Admin Router serves it.
    package var routerPath: String {
      switch self {
      case .dashboard: path
      case .exhibitor: "/exhibitor" + path
      case .marathon: "/service/marathon" + path
      case .mesos: "/mesos" + path
      }
    }
  }

  package var service: Service
  package var node: NodeName
  package var url: String

  package init(_ service: Service, on node: NodeSpec) {
    self.service = service
    self.node = node.name
    url = "http://\(node.address)\(service == .dashboard ? "" : ":\(service.port)")\(service.path)"
  }

  package static func list(of spec: ClusterSpec) -> [Endpoint] {
    Service.allCases.flatMap { service in
      spec.nodes(.master).map { Endpoint(service, on: $0) }
    }
  }
}
