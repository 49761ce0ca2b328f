import ForgeDCOS
import ForgeModel

/// DC/OS on a node where it runs, changed to what the bootstrap node serves: another release,
/// another configuration, or both.
package struct Upgrade: Hashable, Sendable {
  /// The URL that serves it.
  package var bootstrapURL: String
  /// What is served was generated from these (``GenerateRequest/inputs``); the node keeps them.
  package var inputs: String
  /// The scripts for the releases that nodes have; at least one.
  package var scripts: [UpgradeScript]
  package var part = Part.exchange
  /// What runs on an agent (``AgentStateReport/note``), for it to keep; only with ``Part/begin``.
  package var tasks = ""

  /// What is done of it at once.
  package enum Part: String, Sendable {
    /// The node counts as unfinished from now on.
    case begin
    /// DC/OS is exchanged; the node counts as unfinished afterwards.
    case exchange
    /// What became of the agent's tasks was said: what it noted of them no longer counts.
    case reported
    /// The node has proved itself, and keeps what it has now.
    case end
  }

  package init(bootstrapURL: String, inputs: String, scripts: [UpgradeScript]) {
    self.bootstrapURL = bootstrapURL
    self.inputs = inputs
    self.scripts = scripts
  }

  /// The name of a change to these inputs, which a node notes while it is unfinished.
  package static func note(for inputs: String) -> String {
    String(SHA256Sum(hashing: Array(inputs.utf8)).description.prefix(16))
  }
}

/// A `dcos_node_upgrade.sh` on the bootstrap node: a record of ``NodeTask/generate(_:)``
/// (`upgrade-script`).
package struct UpgradeScript: Codable, Hashable, Sendable {
  static let kind = "upgrade-script"

  /// The release of the nodes that may run it.
  package var release: String
  /// The release that it brings, as its own text says.
  package var target: String
  /// Its place below the URL that serves it, such as `/upgrade/9f…/dcos_node_upgrade.sh`.
  package var path: String
  /// Its SHA-256, as the bootstrap node itself said over SSH.
  package var sum: String

  package init(release: String, target: String, path: String, sum: String) {
    self.release = release
    self.target = target
    self.path = path
    self.sum = sum
  }
}

extension NodeScript {
  static func fetchPackages(_ upgrade: Upgrade) -> NodeScript {
    let failing = upgrade.scripts.map(\.target).first {
      DCOSVersion($0)?.failsWithNetworkManager == true
    }
    return NodeScript(
      upgrade.variables + [("fails_with_network_manager", .text(failing ?? ""))],
      files: files(PackageResources.fetch_packages_sh))
  }

  static func upgrade(_ upgrade: Upgrade) -> NodeScript {
    NodeScript(upgrade.variables, files: files(PackageResources.upgrade_sh))
  }

  private static func files(_ task: [UInt8]) -> [[UInt8]] {
    [
      PackageResources.capture_sh, PackageResources.dcos_sh, PackageResources.detached_sh,
      PackageResources.exchange_sh, task,
    ]
  }
}

extension Upgrade {
  fileprivate var variables: [(name: String, value: NodeScript.Value)] {
    [
      ("url", .text(bootstrapURL)), ("inputs", .text(inputs)),
      ("change", .text(Self.note(for: inputs))), ("part", .text(part.rawValue)),
      ("tasks", .text(tasks)),
      ("releases", .list(scripts.map(\.release))), ("paths", .list(scripts.map(\.path))),
      ("sums", .list(scripts.map(\.sum))),
    ]
  }
}
