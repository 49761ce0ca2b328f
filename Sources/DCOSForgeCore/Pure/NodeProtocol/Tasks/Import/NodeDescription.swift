package import ForgeModel
import ForgeSupport

package struct DescriptionRequest: NodeTask {
  package typealias Report = NodeDescription
  package static let name = "describe"
  package var action: String { "reading the node's DC/OS installation" }
  package var outputLimit: Int { NodeReport.largeLimit }

  package init() {}

  package var variables: ScriptVariables { ["claim_file": AuthorizeReport.claimPath] }
}

/// The information that a node has about its cluster.
package struct NodeDescription: Hashable, TaskReport {
  package struct Record: Codable, Hashable, Sendable {
    static let kind = "description"
    package var hostname: String
    /// The output of `detect_ip`.
    package var address: String
    /// The output of `getent ahostsv4 master.mesos`, if the configuration lists no masters.
    package var masters = ""
    /// The cluster ID, which is empty before the first quorum and on some agents.
    package var clusterID = ""
    /// The cluster and node that an adopted machine belongs to (``ClusterSpec/claim(of:)``).
    package var claim = ""
    /// The targets of the links in `/opt/mesosphere/active`, one per line.
    package var packages = ""
    /// The version of the docker-ce package.
    package var docker = ""
    package var isEnterprise = false
    /// The cloud provider whose template created the node, or empty on premises.
    package var provider = ""
    /// Whether the node stores the inputs from which dcosforge generated or installed DC/OS.
    package var hasRecord = false
    /// Whether the node's replica of the overlay network's replicated log is empty.
    package var lacksOverlay: Bool?

    package init(hostname: String, address: String) {
      self.hostname = hostname
      self.address = address
    }
  }

  package var about: Record
  package var dcos: DCOSState
  package var active: ActiveConfiguration
  package var restoring: UnfinishedRestore?

  package var address: IPv4Address? { IPv4Address(about.address.trimmed) }
  package var release: String { active.record.release }

  package init(_ report: NodeReport, on node: NodeName) throws(ForgeError) {
    let installation: InstallationRecord = try report.record("dcos")
    about = try report.record(Record.kind)
    dcos = try installation.state(on: node.description)
    active = ActiveConfiguration(report) ?? ActiveConfiguration()
    restoring = UnfinishedRestore(report)
  }

  package static func text(
    _ about: Record, _ installation: InstallationRecord, _ active: ActiveConfiguration,
    restoring: UnfinishedRestore? = nil
  ) -> String {
    NodeReport.line("dcos", installation) + NodeReport.line(Record.kind, about) + active.text
      + (restoring?.text ?? "") + NodeReport.end
  }
}
