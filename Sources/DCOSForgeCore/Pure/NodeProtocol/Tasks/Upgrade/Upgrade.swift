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
    NodeScript(
      upgrade.variables, files: files(PackageResources.own_files_sh, PackageResources.upgrade_sh))
  }

  private static func files(_ task: [UInt8]...) -> [[UInt8]] {
    [
      PackageResources.capture_sh, PackageResources.dcos_sh, PackageResources.detached_sh,
      PackageResources.served_sh, PackageResources.exchange_sh,
    ] + task
  }
}

extension Upgrade {
  fileprivate var variables: [(name: String, value: NodeScript.Value)] {
    [
      ("url", .text(bootstrapURL)), ("inputs", .text(inputs)),
      ("change", .text(Self.note(for: inputs))), ("part", .text(part.rawValue)),
      ("tasks", .text(tasks)), ("digests", .text(files?.listing ?? "")),
      ("releases", .list(scripts.map(\.release))), ("paths", .list(scripts.map(\.path))),
      ("sums", .list(scripts.map(\.sum))),
    ]
  }
}
