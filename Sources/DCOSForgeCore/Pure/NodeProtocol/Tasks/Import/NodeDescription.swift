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

/// The information that a node has about its cluster, as printed by ``NodeTask/describe``.
package struct NodeDescription: Hashable, Sendable {
  package struct Record: Codable, Hashable, Sendable {
    static let kind = "description"
    package var hostname: String
    /// This is the output of `detect_ip`.
    package var address: String
    /// This is the output of `getent ahostsv4 master.mesos`, and is set only if the configuration
    /// has no list of masters.
    package var masters = ""
    /// The cluster ID is empty before the first quorum, and on some agents.
    package var clusterID = ""
    /// On an adopted node, this names the cluster and node that the machine belongs to
    /// (``ClusterSpec/claim(of:)``).
    package var claim = ""
    /// This lists the targets of the links in `/opt/mesosphere/active`, one per line.
    package var packages = ""
    /// This is the version of the docker-ce package.
    package var docker = ""
    package var isEnterprise = false
    /// This names the cloud provider whose template created the node, and is empty on premises.
    package var provider = ""
    /// This is true if dcosforge has stored on the node a list of the configuration (parameters and
    /// genconf files) from which DC/OS was generated or installed.
    package var hasRecord = false
    /// This is true if the node's replica of the overlay network's replicated log is empty.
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

  /// Returns the output that a node would print when asked to describe its cluster, built from the
  /// given values.
  package static func text(
    _ about: Record, _ installation: InstallationRecord, _ active: ActiveConfiguration
  ) -> String {
    NodeReport.line("dcos", installation) + NodeReport.line(Record.kind, about) + active.text
      + NodeReport.end
  }
}
