package import ForgeModel

extension NodeScript {
  static var describe: NodeScript {
    NodeScript(
      [("claim_file", .text(AuthorizeReport.claimPath))],
      files: [
        PackageResources.dcos_sh, PackageResources.active_sh, PackageResources.mesos_sh,
        PackageResources.describe_sh,
      ])
  }
}

/// What a node knows of its cluster: the output of ``NodeTask/describe``.
package struct NodeDescription: Hashable, Sendable {
  package struct Record: Codable, Hashable, Sendable {
    static let kind = "description"
    package var hostname: String
    /// What `detect_ip` prints.
    package var address: String
    /// `getent ahostsv4 master.mesos`, where the configuration has no list of masters.
    package var masters = ""
    /// Empty before the first quorum, and on some agents.
    package var clusterID = ""
    /// ``ClusterSpec/claim(of:)`` of an adopted node.
    package var claim = ""
    /// The targets of the links in `/opt/mesosphere/active`, a line each.
    package var packages = ""
    /// The version of the package docker-ce.
    package var docker = ""
    package var isEnterprise = false
    /// The cloud whose template made the node; empty on premises.
    package var provider = ""
    /// Whether dcosforge has recorded what DC/OS was installed or generated from.
    package var hasRecord = false
    /// Whether its replica of the overlay network's log is empty.
    package var lacksOverlay: Bool?

    package init(hostname: String, address: String) {
      self.hostname = hostname
      self.address = address
    }
  }

  package var about: Record
  package var dcos: DCOSState
  package var active: ActiveConfiguration

  package var address: IPv4Address? { IPv4Address(ReportText.trimmed(about.address)) }
  package var release: String { active.record.release }

  package init(_ result: CommandResult, on node: String) throws(ForgeError) {
    let action = "reading the node's DC/OS installation"
    let report = try NodeReport(result, of: action, on: node)
    let installation: InstallationRecord = try report.record("dcos", of: action, on: node)
    about = try report.record(Record.kind, of: action, on: node)
    dcos = try installation.state(on: node)
    active = ActiveConfiguration(report) ?? ActiveConfiguration()
  }

  /// The output of a script that found this.
  package static func text(
    _ about: Record, _ installation: InstallationRecord, _ active: ActiveConfiguration
  ) -> String {
    NodeReport.line("dcos", installation) + NodeReport.line(Record.kind, about) + active.text
      + NodeReport.end
  }
}
