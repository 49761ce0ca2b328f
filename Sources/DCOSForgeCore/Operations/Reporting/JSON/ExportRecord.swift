import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol

/// The result of `export` as a JSON value, schema 1.
package struct ExportRecord: Encodable, Sendable {
  package struct File: Encodable, Sendable {
    /// `app`, `pod`, `group` or `job`.
    package var kind: String
    package var id: String
    /// Relative to the directory.
    package var path: String
    /// The package's name and version; absent unless Cosmos installed it.
    package var packageName: String?
    /// The vendor's hosts that it names and that are known to be gone.
    package var goneHosts: [String]
    /// Those that are probably gone.
    package var probablyGoneHosts: [String]
  }

  /// The version of this form.
  package var schema = 1
  package var cluster: String
  package var directory: String
  package var files: [File]
  /// The kinds that were not exported, with the reason.
  package var missing: [String: String] = [:]

  package init(_ spec: ClusterSpec, _ workloads: Workloads, directory: String) {
    cluster = spec.name
    self.directory = directory
    files = workloads.definitions.map { workload in
      let hosts = workload.vendorHosts
      return File(
        kind: workload.kind.rawValue, id: workload.id, path: workload.path,
        packageName: workload.packageName,
        goneHosts: hosts.filter { $0.isKnownGone }.map(\.rawValue),
        probablyGoneHosts: hosts.filter { !$0.isKnownGone }.map(\.rawValue))
    }
    for (kind, reason) in workloads.failures { missing[kind.rawValue] = reason }
  }
}
