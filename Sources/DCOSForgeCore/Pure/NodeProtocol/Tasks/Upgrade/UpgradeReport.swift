package import ForgeModel

/// The result of fetching or switching the packages of a DC/OS upgrade on a node.
package struct UpgradeReport: Hashable, Sendable {
  package var changed: Bool
  /// The summary is shown on the step's line in the run's output.
  package var summary: String
  /// This DC/OS version is active on the node after it has fetched or activated the upgrade's
  /// packages.
  package var release = ""
  /// This lists the agent's ID and then its tasks, one per line, as the agent stored them before
  /// its upgrade began. It is empty if the agent stored no list.
  package var noted = ""

  /// The JSON line that a node prints after it fetches or activates the packages of a DC/OS
  /// upgrade.
  package struct Record: Codable, Hashable, Sendable {
    static let kind = "upgrade"

    /// The state is `current`, `present`, `fetched`, `upgraded`, `no-room`, `network-manager`,
    /// `other-release`, `failed` or `torn`.
    ///
    /// `current` means that the node is already upgraded, `present` that the packages were already
    /// fetched, `network-manager` that NetworkManager would keep dcos-net from starting,
    /// `other-release` that no upgrade script exists for the node's version, and `torn` that the
    /// upgrade was killed.
    package var state: String
    /// This is the exit status of the upgrade command, or nil if it did not run or did not finish.
    package var status: Int?
    /// This DC/OS version is active on the node after it has fetched or activated the upgrade's
    /// packages.
    package var release: String
    /// This is the end of the upgrade command's output.
    package var log: String
    /// This lists the agent's ID and then its tasks, one per line, as the agent stored them before
    /// its upgrade began. It is nil if the script stores no such list.
    package var noted: String?

    package init(state: String, status: Int? = nil, release: String, log: String = "") {
      self.state = state
      self.status = status
      self.release = release
      self.log = log
    }
  }

  /// Parses the output of ``NodeTask/fetchPackages(_:)`` or ``NodeTask/upgrade(_:)``. Throws a
  /// `step` error if the packages were not fetched or activated. Throws a `refused` error if there
  /// is no space for them, or if their services would be unable to start.
  package init(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    let action = "upgrading DC/OS"
    let name = node.description
    let report = try NodeReport(result, of: action, on: name)
    for came in report.records(FetchedInstaller.kind, as: FetchedInstaller.self) {
      throw Self.notFetched(came, on: name)
    }
    let record: Record = try report.record(Record.kind, of: action, on: name)
    release = record.release
    noted = record.noted ?? ""
    let evidence = ReportText.tail(record.log, lines: 8)
    switch record.state {
    case "current":
      changed = false
      summary = "DC/OS \(record.release) is up to date"
    case "present":
      changed = false
      summary = "packages already fetched"
    case "fetched":
      changed = true
      summary = "fetched the packages"
    case "upgraded":
      changed = true
      summary = "upgraded to DC/OS \(record.release)"
    case "no-room":
      throw ForgeError(
        .refused, "not enough free space for another DC/OS version", on: name, observed: evidence,
        next: [.external(.fixNode, "free up space under /opt/mesosphere")],
        note: "nothing was changed on this node")
    case "network-manager":
      throw ForgeError(
        .refused, "dcos-net of the new DC/OS version cannot start with NetworkManager", on: name,
        observed: "NetworkManager.service is installed; the node keeps DC/OS \(record.release)",
        next: [.revert(PreflightFinding.avoidNetworkManager)], code: .netNetworkManager)
    case "other-release":
      throw ForgeError(
        .step, "no upgrade script was generated for the installed DC/OS version", on: name,
        observed: record.release, next: [.run("up", to: "recheck every node")],
        disposition: .final)
    case "torn":
      throw ForgeError(
        .step, "the upgrade was killed", on: name, observed: evidence,
        next: [.run("up", to: "resume")], disposition: .retry,
        code: .installationTorn)
    default:
      throw ForgeError(
        .step, "the upgrade failed with status \(record.status.map(String.init) ?? "unknown")",
        on: name, observed: evidence,
        next: [
          .external(
            .fixNode, "fix the reported problem, then run \(dcosforge: "up") again to resume")
        ])
    }
  }

  private static func notFetched(_ came: FetchedInstaller, on node: String) -> ForgeError {
    let reading = HTTPResult(
      status: came.status, http: came.http, url: came.url, error: came.error)
    return reading.isGood
      ? ForgeError(
        .step, "dcos_node_upgrade.sh checksum mismatch; the script was not run",
        on: node, observed: "\(came.url) returned SHA-256 \(came.sum)",
        next: [
          .external(
            .fixNode,
            "check which server responds at that address, then run \(dcosforge: "up") again")
        ])
      : ForgeError(
        .step, "could not fetch dcos_node_upgrade.sh", on: node,
        observed: "\(came.url): \(reading.observation)",
        next: [
          .external(
            .fixNode, "check that the dcosforge-serve container is running on the bootstrap node")
        ],
        disposition: .retry, code: .installationNotServed)
  }

  /// Returns the output that a node's upgrade script would print if its download of
  /// `dcos_node_upgrade.sh` failed or had the wrong checksum.
  package static func text(installer: FetchedInstaller) -> String {
    NodeReport.line(FetchedInstaller.kind, installer) + NodeReport.end
  }

  /// Returns the standard output with which a node's upgrade script would report `record`.
  package static func text(_ record: Record) -> String {
    NodeReport.line(Record.kind, record) + NodeReport.end
  }
}
