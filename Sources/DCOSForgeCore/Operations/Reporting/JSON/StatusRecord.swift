import ForgeDCOS
package import ForgeHealth
package import ForgeModel
import ForgeNodeProtocol

/// Describes the health of a cluster, for the JSON output of `status`.
package struct StatusRecord: Codable, Sendable {
  package struct Component: Codable, Sendable {
    package var name: String
    /// This is the component's health: `ok`, `warn`, `fail` or `unknown`, or `ignored` if the
    /// cluster file ignores the component.
    package var state: String
    package var evidence: String
    /// This names the failure elsewhere that keeps this component from working, or is absent if
    /// there is none.
    package var waitsOn: String?
  }

  package struct Node: Codable, Sendable {
    package var name: String
    package var role: String
    package var address: String
    /// This is the state of the node's VM: `running`, `paused`, `shutoff`, `crashed`, `absent`,
    /// `foreign` or `unknown`.
    package var machine: String
    /// This is the role of the node's ZooKeeper server: `leader`, `follower` or `standalone`. The
    /// field is absent on agents, and on masters whose ZooKeeper is not serving.
    package var zookeeper: String?
    /// This gives the node's DC/OS version and configuration ID. The field is absent if they are
    /// unknown.
    package var dcos: String?
    /// This is how long the node took to respond to the health probe. The field is absent if the
    /// node did not respond.
    package var seconds: Double?
    /// This is the worst state among the node's components.
    package var health: String
    package var components: [Component]
  }

  /// Identifies the component that is the most likely root cause.
  package struct Cause: Codable, Sendable {
    package var node: String
    package var component: String
    /// The systemd unit behind the failure, if there is one.
    package var unit: String?
    package var evidence: String
  }

  /// Reports whether every quorum would survive the loss of any one master.
  package struct MasterFailure: Codable, Sendable {
    package var tolerated: Bool
    /// This explains why the loss of a master would not be tolerated. The field is absent if it
    /// would be.
    package var reason: String?
  }

  package var schema = 2
  package var cluster: String
  /// This is when the status was read, in milliseconds since the Unix epoch.
  package var time: Int64
  /// This is the cluster's overall health: `healthy`, `degraded`, `down` or `unknown`.
  package var verdict: String
  /// This is the most likely root cause. The field is absent if nothing has failed.
  package var cause: Cause?
  /// This describes the effect of losing one hypervisor. The field is present only if the cluster
  /// has several hypervisors and all of them responded.
  package var survival: String?
  package var masterFailure: MasterFailure?
  /// This describes which network paths between nodes were probed. The field is absent if all paths
  /// were probed.
  package var sampling: String?
  /// This lists the changes that were made on nodes outside dcosforge. The field is absent if there
  /// are none.
  package var drift: [Drift]?
  /// These are the addresses of agents that are registered with Mesos but missing from the cluster
  /// file. The field is absent if there are none.
  package var unlistedAgents: [String]?
  /// These nodes have a wipe that started but did not finish. The field is absent if there are
  /// none.
  package var unfinishedWipes: [String]?
  /// The masters come first, then the agents, then the bootstrap node.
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
        health: node.state.rawValue.lowercased(),
        components: node.components.map {
          Component(
            name: $0.component.rawValue, state: $0.state.rawValue.lowercased(),
            evidence: $0.evidence, waitsOn: $0.waitsOn?.description)
        })
    }
  }
}
