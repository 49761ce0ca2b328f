package import ForgeModel
import ForgeSupport

/// The result of fetching or switching the packages of a DC/OS upgrade on a node.
package struct UpgradeReport: Hashable, TaskReport {
  package var changed: Bool
  package var summary: String
  /// The DC/OS version that is active afterward.
  package var release = ""
  /// The agent's ID and then its tasks from before the upgrade, one per line, if it stored them.
  package var noted = ""
  /// A warning about the operator's files that gave way to DC/OS's, if there are any.
  package var warnings: [String] = []

  package struct Record: Codable, Hashable, Sendable {
    static let kind = "upgrade"

    /// One of `current` (already upgraded), `present` (already fetched), `fetched`, `upgraded`,
    /// `no-room`, `network-manager` (it would keep dcos-net from starting), `other-release` (no
    /// script exists for the node's version), `failed` and `torn` (the upgrade was killed).
    package var state: String
    /// The upgrade command's exit status, or nil if it did not run or did not finish.
    package var status: Int?
    package var release: String
    /// The end of the upgrade command's output.
    package var log: String
    package var noted: String?
    /// The paths at which such files are kept, one per line.
    var setAside: String?

    package init(state: String, status: Int? = nil, release: String, log: String = "") {
      self.state = state
      self.status = status
      self.release = release
      self.log = log
    }
  }

  /// Throws unless the packages were fetched or activated.
  package init(_ report: NodeReport, on node: NodeName) throws(ForgeError) {
    let name = node.description
    for came in report.records(FetchedInstaller.kind, as: FetchedInstaller.self) {
      throw Self.notFetched(came, on: name)
    }
    try FailedDownload.check(report, on: node)
    let record: Record = try report.record(Record.kind)
    release = record.release
    noted = record.noted ?? ""
    let setAside = ReportText.lines(record.setAside ?? "").map { String($0).escaped }
    if !setAside.isEmpty {
      warnings = [
        "DC/OS's own files replace files that you edited or added; yours are kept as "
          + "\(setAside.brief); delete those once you no longer need them"
      ]
    }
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

  package static func text(installer: FetchedInstaller) -> String {
    NodeReport.line(FetchedInstaller.kind, installer) + NodeReport.end
  }

  package static func text(_ record: Record) -> String {
    NodeReport.line(Record.kind, record) + NodeReport.end
  }
}
