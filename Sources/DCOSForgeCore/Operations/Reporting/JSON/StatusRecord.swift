import ForgeDCOS
package import ForgeHealth
package import ForgeModel
import ForgeNodeProtocol

/// A cluster's state as a JSON value, schema 2.
package struct StatusRecord: Codable, Sendable {
  package struct Component: Codable, Sendable {
    package var name: String
    /// `ok`, `warn`, `fail`, `unknown`, or `ignored` where the cluster file says so.
    package var state: String
    /// What was seen.
    package var evidence: String
    /// What it only waits on; absent when it is a fault of its own.
    package var waitsOn: String?
  }

  package struct Node: Codable, Sendable {
    package var name: String
    package var role: String
    package var address: String
    /// `running`, `paused`, `shutoff`, `crashed`, `absent`, `foreign` or `unknown`.
    package var machine: String
    /// `leader`, `follower` or `standalone`; absent on agents and where ZooKeeper does not serve.
    package var zookeeper: String?
    /// The release of DC/OS and the id of its configuration; absent where none is known.
    package var dcos: String?
    /// How long it took to answer, in seconds; absent when it did not.
    package var seconds: Double?
    /// The worst state of its components.
    package var health: String
    package var components: [Component]
  }

  /// Where to look first.
  package struct Cause: Codable, Sendable {
    package var node: String
    package var component: String
    /// What was seen.
    package var evidence: String
  }

  /// Whether every quorum would survive the loss of any one master.
  package struct MasterFailure: Codable, Sendable {
    package var tolerated: Bool
    /// Why not; absent if it would.
    package var reason: String?
  }

  /// The version of this form.
  package var schema = 2
  package var cluster: String
  /// When it was read, in milliseconds since 1970.
  package var time: Int64
  /// `healthy`, `degraded`, `down` or `unknown`.
  package var verdict: String
  /// Where to look first; absent when nothing failed.
  package var cause: Cause?
  /// What the loss of one host would do; absent unless there are several and all answered.
  package var survival: String?
  package var masterFailure: MasterFailure?
  /// Which paths between nodes were probed; absent if all were.
  package var sampling: String?
  /// What was changed on nodes outside dcosforge; absent without any.
  package var drift: [Drift]?
  /// The addresses of agents that Mesos has and the cluster file lacks; absent without any.
  package var unlistedAgents: [String]?
  /// The nodes whose wipe has begun and not ended; absent without any.
  package var unfinishedWipes: [String]?
  /// The nodes: masters, agents, bootstrap.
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
