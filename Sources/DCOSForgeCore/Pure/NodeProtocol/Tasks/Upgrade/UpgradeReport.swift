package import ForgeModel

/// How far an upgrade of DC/OS on a node has come: its packages fetched, or exchanged.
package struct UpgradeReport: Hashable, Sendable {
  /// Whether anything was done.
  package var changed: Bool
  /// What happened, for a line of the run.
  package var summary: String
  /// The release that is active on the node now.
  package var release = ""
  /// What ran on the agent before its first exchange (``AgentStateReport/note``); empty where it
  /// noted nothing.
  package var noted = ""

  /// What the scripts print (`upgrade`).
  package struct Record: Codable, Hashable, Sendable {
    static let kind = "upgrade"

    /// `current`, `present`, `fetched`, `upgraded`, `no-room`, `network-manager`, `other-release`,
    /// `failed` or `torn`.
    package var state: String
    /// The exit status of what ran; nil when nothing did, or it did not come to its end.
    package var status: Int?
    /// The release that is active on the node now.
    package var release: String
    /// The end of what it said.
    package var log: String
    /// ``UpgradeReport/noted``; nil from scripts that note nothing.
    package var noted: String?

    package init(state: String, status: Int? = nil, release: String, log: String = "") {
      self.state = state
      self.status = status
      self.release = release
      self.log = log
    }
  }

  /// Reads the output of ``NodeTask/fetchPackages(_:)`` or ``NodeTask/upgrade(_:)``.
  ///
  /// Throws category `step` when the packages are not there, or not active, afterwards, and
  /// `refused` when there is no room for them, or they could not start.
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
        advice: "nothing was changed on this node")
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
          .external(.fixNode, "fix the reported problem, then run `dcosforge up` again to resume")
        ])
    }
  }

  private static func notFetched(_ came: FetchedInstaller, on node: String) -> ForgeError {
    let reading = HTTPReading(
      status: came.status, http: came.http, url: came.url, error: came.error)
    return reading.isGood
      ? ForgeError(
        .step, "dcos_node_upgrade.sh checksum mismatch; the script was not run",
        on: node, observed: "\(came.url) returned SHA-256 \(came.sum)",
        next: [
          .external(
            .fixNode, "check which server responds at that address, then run `dcosforge up` again")
        ])
      : ForgeError(
        .step, "could not fetch dcos_node_upgrade.sh", on: node,
        observed: "\(came.url): \(reading.observation)",
        advice: "check that the dcosforge-serve container is running on the bootstrap node",
        disposition: .retry, code: .installationNotServed)
  }

  /// The output of a script that got no installer it may run.
  package static func text(installer: FetchedInstaller) -> String {
    NodeReport.line(FetchedInstaller.kind, installer) + NodeReport.end
  }

  /// The output of a script that prints this record.
  package static func text(_ record: Record) -> String {
    NodeReport.line(Record.kind, record) + NodeReport.end
  }
}
