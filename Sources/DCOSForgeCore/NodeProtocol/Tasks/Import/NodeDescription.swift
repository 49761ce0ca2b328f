package import ForgeModel
import FoundationEssentials

extension NodeScript {
  static var describe: NodeScript {
    NodeScript(
      [("claim_file", .text(AuthorizeReport.claimPath))],
      files: [PackageResources.dcos_sh, PackageResources.describe_sh])
  }

  static func claim(_ claim: String, inputs: String) -> NodeScript {
    NodeScript(
      [
        ("claim", .text(claim)), ("claim_file", .text(AuthorizeReport.claimPath)),
        ("inputs", .text(inputs)),
      ], files: [PackageResources.dcos_sh, PackageResources.claim_sh])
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
    /// Whether dcosforge has recorded what DC/OS was installed or generated from.
    package var hasRecord = false
    /// Whether the configuration came with `check_bins`.
    package var hasCheckPrograms = false

    package init(hostname: String, address: String) {
      self.hostname = hostname
      self.address = address
    }
  }

  private struct FileRecord: Codable {
    static let kind = "file"
    var name: String
    var base64: Data
  }

  package var about: Record
  package var dcos: DCOSState
  /// As `dcos-version.json` has it, such as `2.3.0-dev`.
  package var release: String
  /// `config`, and the detect scripts by their names in `/opt/mesosphere/bin`.
  package var files: [String: [UInt8]]

  package var address: IPv4Address? { IPv4Address(ReportText.trimmed(about.address)) }

  /// The first three numbers of the release.
  package var version: DCOSVersion? {
    let numbers = release.prefix { $0 != "-" }.split(separator: ".").map { String($0) } + ["0"]
    return DCOSVersion(numbers.prefix(3).joined(separator: "."))
  }

  package init(_ result: CommandResult, on node: String) throws(ForgeError) {
    let action = "reading the node's DC/OS installation"
    let report = try NodeReport(result, of: action, on: node)
    let installation: InstallationRecord = try report.record("dcos", of: action, on: node)
    about = try report.record(Record.kind, of: action, on: node)
    dcos = try installation.state(on: node)
    release = installation.release ?? ""
    files = Dictionary(
      report.records(FileRecord.kind, as: FileRecord.self).map { ($0.name, Array($0.base64)) }
    ) { first, _ in first }
  }

  /// The output of a script that found this.
  package static func text(
    _ about: Record, _ installation: InstallationRecord, files: [String: [UInt8]]
  ) -> String {
    let records: [String] = files.sorted { $0.key < $1.key }.map {
      NodeReport.line(FileRecord.kind, FileRecord(name: $0.key, base64: Data($0.value)))
    }
    let head = NodeReport.line("dcos", installation) + NodeReport.line(Record.kind, about)
    return head + records.joined() + NodeReport.end
  }
}
