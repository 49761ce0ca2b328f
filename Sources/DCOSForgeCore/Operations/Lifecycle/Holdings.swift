import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgePlanning

/// What the hypervisors have of a cluster, for the commands that need no node and no input file.
struct Holdings: Sendable {
  let wanted: WantedCluster
  let observed: ObservedCluster
  private let connections: NodeConnections

  /// Without `keys`, no node can be reached.
  init(
    of spec: ClusterSpec, keys: ClusterKeys = ClusterKeys(userPublicLine: "", hosts: [:]),
    context: ForgeContext, awaitingShutdowns: Bool = false, readingMasters: Bool = false,
    reachableOnly: Bool = false
  ) async throws(ForgeError) {
    wanted = WantedCluster(spec: spec, keys: keys)
    let connections = NodeConnections(spec, keys: keys, shell: context.shell)
    let observer = Observer(
      blueprint: Blueprint(wanted), context: context, connections: connections)
    var observed = try await observer.observeHypervisors(
      awaitingShutdowns: awaitingShutdowns, forRemoval: true, reachableOnly: reachableOnly)
    if readingMasters {
      observed.masterOrder = await connections.closing {
        await observer.readMasters(stopping: []).order
      }
    }
    (self.observed, self.connections) = (observed, connections)
  }

  var vms: [(record: DomainRecord, mark: OwnershipMark)] {
    ClusterIdentity(wanted.spec).owned(among: observed.domains)
  }

  /// A snapshot takes every VM, also one whose node has left the file.
  func prepare(_ command: Command, _ plan: (Planner) -> Plan) -> Prepared {
    var wanted = wanted
    if command == .snapshot {
      wanted.spec.nodes += ClusterIdentity(wanted.spec).departed(among: observed.domains).map {
        NodeSpec(name: $0.mark.node, role: $0.mark.role, address: $0.mark.address)
      }
    }
    let planner = Planner(wanted, observed: observed, for: command)
    return Prepared(
      plan: plan(planner), blueprint: planner.blueprint,
      connections: connections, hosts: observed.hosts)
  }
}
