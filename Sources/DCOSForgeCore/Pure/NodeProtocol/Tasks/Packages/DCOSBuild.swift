package import ForgeModel
import ForgeSupport
import FoundationEssentials

/// The version, commit, bootstrap ID and packages of the installer that a node's DC/OS came from.
package struct DCOSBuild: Hashable, TaskReport {
  private struct Record: Codable {
    static let kind = "build"
    var isExchanging: Bool
    /// The content of `dcos-version.json`.
    var about: String
    /// The line of `expanded.config.json` that contains `package_ids`.
    var packages: String
  }

  /// The packages that are not part of the build. `dcos_generate_config.sh` creates them for each
  /// cluster, and they contain its secrets and check programs.
  private static let generated = ["dcos-config", "dcos-metadata", "custom-check-bins"]
  /// The most packages that a node may report. DC/OS has about 90.
  private static let packageLimit = 200

  package let version: DCOSVersion
  package let commit: String
  package let bootstrapID: String
  /// The packages, in the installer's order.
  package let packages: [PackageID]

  /// Throws if the node is in the middle of an upgrade.
  package init(_ report: NodeReport, on node: NodeName) throws(ForgeError) {
    let name = node.description
    let record: Record = try report.record(Record.kind)
    guard !record.isExchanging else {
      throw .unfinishedUpgrade("/opt/mesosphere/install_progress exists", on: name)
    }
    func decode<Value: Decodable>(_ text: String?) -> Value? {
      try? ForeignJSON.decode(Value.self, from: Data((text ?? "").utf8))
    }
    func unreadable(_ what: String) -> ForgeError {
      ForgeError(
        .step, "cannot read the DC/OS build", on: name, observed: "/opt/mesosphere/etc/\(what)",
        next: [.external(.changeArguments, "choose another node with --node")], disposition: .final)
    }
    let about: [String: String] = decode(record.about) ?? [:]
    guard let version = about["version"].flatMap({ DCOSVersion($0) }),
      let commit = about["dcos-image-commit"], let bootstrapID = about["bootstrap-id"],
      [commit, bootstrapID].allSatisfy({ $0.wholeMatch(of: /[0-9a-f]{1,64}/) != nil })
    else { throw unreadable("dcos-version.json lacks the version, commit or bootstrap ID") }
    let line = record.packages.dropLast(record.packages.hasSuffix(",") ? 1 : 0)
    let pair: [String: String] = decode("{\(line)}") ?? [:]
    let texts: [String] = decode(pair["package_ids"]) ?? []
    let ids = texts.compactMap(PackageID.init)
    guard (1...Self.packageLimit).contains(texts.count), Set(ids.map(\.name)).count == texts.count
    else { throw unreadable("expanded.config.json has no valid package_ids") }
    self.version = version
    self.commit = commit
    self.bootstrapID = bootstrapID
    packages = ids.filter { !Self.generated.contains($0.name) }
  }

  package static func text(release: String, packages: [String]) -> String {
    let about = #"{"version": "\#(release)", "dcos-image-commit": "c0", "bootstrap-id": "b0"}"#
    let list = packages.map { #"\"\#($0)\""# }.joined(separator: ", ")
    let record = Record(
      isExchanging: false, about: about, packages: #""package_ids":"[\#(list)]","#)
    return NodeReport.line(Record.kind, record) + NodeReport.end
  }
}

extension ForgeError {
  package static func unfinishedUpgrade(_ observed: String, on subject: String) -> ForgeError {
    ForgeError(
      .refused, "an upgrade is unfinished", on: subject, observed: observed,
      next: [
        .external(.fixNode, "finish it"),
        .external(.changeArguments, "use --node to choose a node that runs the version you need"),
      ],
      disposition: .final)
  }
}
