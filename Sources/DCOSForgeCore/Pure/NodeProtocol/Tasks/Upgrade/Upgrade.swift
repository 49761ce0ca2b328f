import ForgeDCOS
import ForgeModel

/// The parameters for upgrading a running node to what the bootstrap node serves, which may be a
/// new DC/OS version, a new configuration, or both.
package struct Upgrade: Hashable, Sendable {
  package var bootstrapURL: String
  /// This text lists the DC/OS version, installer and configuration that the node is upgraded to.
  /// The node stores it, so that a later run can tell what is installed.
  package var inputs: String
  /// There is an upgrade script for each DC/OS version that the nodes run, and always at least one.
  package var scripts: [UpgradeScript]
  package var part = Part.exchange
  /// This text has an agent's Mesos ID and its running tasks, one per line. The agent stores it on
  /// its disk when its upgrade begins, and later phases ignore it.
  package var tasks = ""

  /// A phase of a node's upgrade, which is performed in one SSH exchange.
  package enum Part: String, Sendable {
    /// Marks the node's upgrade as unfinished.
    case begin
    /// Switches DC/OS to the new packages, and leaves the upgrade marked as unfinished.
    case exchange
    /// Invalidates the task list that the agent stored before the upgrade, once the operator has
    /// been shown what became of those tasks.
    case reported
    /// Marks the upgrade as finished, after the node has been verified.
    case end
  }

  package init(bootstrapURL: String, inputs: String, scripts: [UpgradeScript]) {
    self.bootstrapURL = bootstrapURL
    self.inputs = inputs
    self.scripts = scripts
  }

  /// Returns the ID that a node stores while an upgrade is unfinished. The ID is a hash of
  /// `inputs`, the text that lists the target DC/OS version, installer and configuration.
  package static func note(for inputs: String) -> String {
    String(SHA256Sum(hashing: Array(inputs.utf8)).description.prefix(16))
  }
}

/// A `dcos_node_upgrade.sh` on the bootstrap node. The node script that runs DC/OS's config
/// generator reports it as the JSON record `upgrade-script`.
package struct UpgradeScript: Codable, Hashable, Sendable {
  static let kind = "upgrade-script"

  /// Only nodes with this DC/OS version may run this upgrade script.
  package var release: String
  /// This is the DC/OS version that the upgrade script's own text says it upgrades to.
  package var target: String
  /// This is the upgrade script's path relative to the bootstrap URL, such as
  /// `/upgrade/9f…/dcos_node_upgrade.sh`.
  package var path: String
  /// This is the upgrade script's SHA-256, as reported by the bootstrap node itself over SSH.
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
