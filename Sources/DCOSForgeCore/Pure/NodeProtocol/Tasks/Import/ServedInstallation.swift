package import ForgeModel
import ForgeSupport

/// A comparison of the master's configuration with that on an unmanaged bootstrap node.
package struct ServedInstallationRequest: NodeTask {
  package static let name = "inspect-served"
  package var action: String { "inspecting the bootstrap URL" }

  package let url: String

  package init(url: String) { self.url = url }

  package var variables: ScriptVariables { ["url": url] }

  package func report(of result: CommandResult, on node: NodeName) throws(ForgeError)
    -> ServedInstallation
  {
    try ServedInstallation(records(in: result, on: node), url: url, on: node)
  }
}

/// The installation that an imported cluster's original bootstrap node serves to a master.
package struct ServedInstallation: Hashable, Sendable {
  private struct Configuration: Codable {
    static let kind = "configuration"
    var served: String
    var active: String
    var digests: String
  }

  /// The checksums of the files as the master has downloaded them.
  package let files: ServedFiles

  /// Throws unless the served files would install exactly the configuration that the master runs.
  package init(_ report: NodeReport, url: String, on node: NodeName) throws(ForgeError) {
    let name = node.description
    let url = ArtifactSource(url).place
    let script: FetchedInstaller = try report.record(FetchedInstaller.kind)
    let fetched = HTTPResult(
      status: script.status, http: script.http, url: url, error: script.error)
    let ids: Configuration = try report.record(Configuration.kind)
    let alternative =
      "or add a bootstrap node and the installer, which \(dcosforge: "recover-installer") "
      + "can rebuild"
    guard fetched.isGood, SHA256Sum(script.sum) != nil else {
      throw ForgeError(
        .step, "cannot download \(url)/dcos_install.sh", on: name, observed: fetched.observation,
        next: [
          .external(.fixNode, "start the web server of the original bootstrap node, \(alternative)")
        ])
    }
    guard !ids.served.isEmpty, ids.served == ids.active,
      let files = ServedFiles(listing: ids.digests), files.coversPackages
    else {
      throw ForgeError(
        .step, "\(url) serves a DC/OS configuration that is not the cluster's", on: name,
        observed: "served: \(ids.served.isEmpty ? "unknown" : ids.served.shortened(to: 80)), "
          + "running: \(ids.active.shortened(to: 80))",
        next: [
          .external(
            .fixNode,
            "publish genconf/serve from the last installation or upgrade there, \(alternative)")
        ])
    }
    self.files = files
  }

  package static func text(
    _ installer: FetchedInstaller, served: String, active: String, files: ServedFiles?
  ) -> String {
    let ids = Configuration(served: served, active: active, digests: files?.listing ?? "")
    return NodeReport.line(FetchedInstaller.kind, installer)
      + NodeReport.line(Configuration.kind, ids)
      + NodeReport.end
  }
}
