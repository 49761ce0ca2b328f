import ForgeDCOS
import ForgeModel

/// The parameters for upgrading a node to the version and configuration that are being served.
package struct Upgrade: Hashable, Sendable {
  package var bootstrapURL: String
  /// The target version, installer and configuration, which the node stores for later runs.
  package var inputs: String
  /// One script for each DC/OS version that the nodes run, and always at least one.
  package var scripts: [UpgradeScript]
  /// The checksums without which the node accepts no package.
  package var files: ServedFiles?
  package var part = Part.exchange
  /// An agent's Mesos ID and its running tasks, one per line. The agent stores them when its
  /// upgrade begins, and later phases ignore them.
  package var tasks = ""

  /// A phase of a node's upgrade, which takes one SSH exchange.
  package enum Part: String, Sendable {
    /// The marking of the upgrade as unfinished.
    case begin
    /// The switch to the new packages, which leaves the upgrade marked as unfinished.
    case exchange
    /// The invalidation of the stored task list, once the fate of those tasks has been shown.
    case reported
    /// The marking of the upgrade as finished, after the node has been verified.
    case end
  }

  package init(
    bootstrapURL: String, inputs: String, scripts: [UpgradeScript], files: ServedFiles? = nil
  ) {
    self.bootstrapURL = bootstrapURL
    self.inputs = inputs
    self.scripts = scripts
    self.files = files
  }

  /// Returns the ID that a node stores while its upgrade to `inputs` is unfinished.
  package static func note(for inputs: String) -> String {
    String(SHA256Sum(hashing: Array(inputs.utf8)).description.prefix(16))
  }
}

/// A `dcos_node_upgrade.sh` on the bootstrap node.
package struct UpgradeScript: Codable, Hashable, Sendable {
  static let kind = "upgrade-script"

  /// The only DC/OS version on which the script may run.
  package var release: String
  /// The DC/OS version that the script's own text says it upgrades to.
  package var target: String
  /// The path relative to the bootstrap URL, such as `/upgrade/9f…/dcos_node_upgrade.sh`.
  package var path: String
  /// The SHA-256, as the bootstrap node itself reports it over SSH.
  package var sum: String

  package init(release: String, target: String, path: String, sum: String) {
    self.release = release
    self.target = target
    self.path = path
    self.sum = sum
  }
}

/// A detached switch to the new packages, which restarts all DC/OS units. It can be resumed.
extension Upgrade: NodeTask {
  package typealias Report = UpgradeReport
  package static let name = "upgrade"
  package var action: String { "upgrading DC/OS" }
  package var outputLimit: Int { NodeReport.largeLimit }

  package var variables: ScriptVariables {
    [
      "url": bootstrapURL, "inputs": inputs, "change": Self.note(for: inputs),
      "part": part.rawValue, "tasks": tasks, "digests": files?.listing,
      "releases": scripts.map(\.release), "paths": scripts.map(\.path), "sums": scripts.map(\.sum),
    ]
  }
}

/// A download of the packages for an upgrade, which does not affect the running services.
package struct FetchPackagesRequest: NodeTask {
  package typealias Report = UpgradeReport
  package static let name = "fetch-packages"
  package var action: String { "fetching the packages" }
  package var outputLimit: Int { NodeReport.largeLimit }

  package let upgrade: Upgrade

  package init(for upgrade: Upgrade) { self.upgrade = upgrade }

  package var variables: ScriptVariables {
    let failing = upgrade.scripts.map(\.target).first {
      DCOSVersion($0)?.failsWithNetworkManager == true
    }
    return upgrade.variables + ["fails_with_network_manager": failing]
  }
}
