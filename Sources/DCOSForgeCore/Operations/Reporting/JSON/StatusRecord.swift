import ForgeDCOS
package import ForgeHealth
package import ForgeModel
import ForgeNodeProtocol

package struct StatusRecord: Codable, Sendable {
  package struct Component: Codable, Sendable {
    package var name: String
    /// One of `ok`, `warn`, `fail`, `unknown` and `ignored` (by the cluster file).
    package var state: String
    package var evidence: String
    /// The failure elsewhere that keeps this component from working.
    package var waitsOn: String?
  }

  package struct Node: Codable, Sendable {
    package var name: String
    package var role: String
    package var address: String
    /// One of `running`, `paused`, `shutoff`, `crashed`, `absent`, `foreign` and `unknown`.
    package var machine: String
    /// One of `leader`, `follower` and `standalone`, if the node's ZooKeeper is serving.
    package var zookeeper: String?
    /// The node's DC/OS version and configuration ID.
    package var dcos: String?
    /// The time that the node took to respond, if it did.
    package var seconds: Double?
    /// The worst state among the node's components.
    package var health: String
    /// The time and the reason, if `drain` keeps the agent out of service.
    package var drained: DrainRecord?
    package var components: [Component]
  }

  package struct Cause: Codable, Sendable {
    package var node: String
    package var component: String
    /// The systemd unit behind the failure.
    package var unit: String?
    package var evidence: String
  }

  /// Whether every quorum would survive the loss of any one master.
  package struct MasterFailure: Codable, Sendable {
    package var tolerated: Bool
    package var reason: String?
  }

  package struct Workload: Codable, Sendable {
    package var name: String
    /// One of `app`, `pod`, `job` and `service`.
    package var kind: String
    package var wanted: Int
    package var ready: Int
    /// Why it is short, if it has been for longer than a start takes.
    package var cause: String?
  }

  package var schema = 2
  package var cluster: String
  /// The time of the reading, in milliseconds since the Unix epoch.
  package var time: Int64
  /// One of `healthy`, `degraded`, `down` and `unknown`.
  package var verdict: String
  package var cause: Cause?
  /// The effect of losing one hypervisor, if there are several and all responded.
  package var survival: String?
  package var masterFailure: MasterFailure?
  /// A description of the sample of node-to-node connections that was probed, or nil if all were.
  package var sampling: String?
  /// The changes that were made on nodes outside dcosforge.
  package var drift: [Drift]?
  /// The addresses of registered agents that the cluster file lacks.
  package var unlistedAgents: [String]?
  /// The nodes with an unfinished wipe.
  package var unfinishedWipes: [String]?
  /// Whether a restore has begun, and has not run its last step.
  package var unfinishedRestore: Bool?
  package var unfinishedDrains: [String]?
  /// The nodes on which a command or script of the operator's still runs.
  package var runningCommands: [String]?
  /// The agents that take no tasks or may take none, although `drain` does not keep them out.
  package var closedAgents: [String]?
  /// The workloads that want members, or nil if they were not read.
  package var workloads: [Workload]?
  /// The masters, then the agents, then the bootstrap node.
  package var nodes: [Node]

  package init(_ spec: ClusterSpec, _ health: ClusterHealth, at time: Int64) {
    let addresses = Dictionary(uniqueKeysWithValues: spec.nodes.map { ($0.name, $0.address) })
    cluster = spec.name
    self.time = time
    verdict = health.verdict.rawValue
    survival = health.survival
    sampling = health.sampling
    let reason = health.singlePointOfFailure(of: spec)
    masterFailure = MasterFailure(tolerated: reason == nil, reason: reason)
    drift = health.drift.isEmpty ? nil : health.drift
    unlistedAgents = health.unlistedAgents.isEmpty ? nil : health.unlistedAgents
    unfinishedWipes = health.unfinishedWipes.isEmpty ? nil : health.unfinishedWipes.map(\.subject)
    unfinishedRestore = health.unfinishedRestore.map { _ in true }
    let drains = health.unfinishedDrains.map(\.description)
    unfinishedDrains = drains.isEmpty ? nil : drains
    let busy = health.nodes.filter { !$0.runningPrograms.isEmpty }.map(\.node.description)
    runningCommands = busy.isEmpty ? nil : busy
    let closed = health.nodes.filter { $0.drain == nil && $0.isClosed }.map(\.node.description)
    closedAgents = closed.isEmpty ? nil : closed
    workloads = health.workloads?.map {
      Workload(
        name: $0.name, kind: $0.kind.rawValue, wanted: $0.wanted, ready: $0.ready,
        cause: $0.isOverdue ? $0.cause : nil)
    }
    cause = health.firstCause.map { cause in
      Cause(
        node: cause.node.description, component: cause.component.rawValue,
        unit: health[cause]?.unit,
        evidence: health.obstacle?.summary ?? health[cause]?.evidence ?? "")
    }
    nodes = health.nodes.map { node in
      Node(
        name: node.node.description, role: node.role.rawValue,
        address: addresses[node.node]?.description ?? "", machine: node.machine.word,
        zookeeper: node.zooKeeper?.rawValue, dcos: node.release,
        seconds: node.took.map { $0 / .seconds(1) },
        health: node.state.rawValue.lowercased(), drained: node.drain,
        components: node.components.map {
          Component(
            name: $0.component.rawValue, state: $0.state.rawValue.lowercased(),
            evidence: $0.evidence, waitsOn: $0.waitsOn?.description)
        })
    }
  }
}
