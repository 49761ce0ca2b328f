@testable import ForgeModel
@testable import ForgeNodeProtocol

extension TaskReport {
  /// Parses output that a test has written or got without the task.
  init(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    try self.init(NodeReport(result, of: "the task", on: "\(node)"), on: node)
  }
}

extension QueryReport {
  init(_ result: CommandResult, on node: NodeSpec) throws(ForgeError) {
    self = try QueryRequest<Self>(at: node.address).report(of: result, on: node.name)
  }
}

extension NodeTask {
  var kind: String { Self.name }
}

extension ClusterQuery {
  func request(at address: IPv4Address) -> any NodeTask {
    switch self {
    case .nodes: QueryRequest<NodesReport>(at: address)
    case .services: QueryRequest<ServicesReport>(at: address)
    case .marathon: QueryRequest<MarathonReport>(at: address)
    case .deployments: QueryRequest<DeploymentsReport>(at: address)
    case .workloads: QueryRequest<WorkloadsReport>(at: address)
    case .jobs: QueryRequest<JobsReport>(at: address)
    case .definitions: QueryRequest<Definitions>(at: address)
    case .settings: QueryRequest<MesosSettings>(at: address)
    case .maintenance: QueryRequest<MaintenanceSchedule>(at: address)
    case .agentState: QueryRequest<AgentStateReport>(at: address)
    }
  }
}
