import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol

/// Describes the result of `export`, for JSON output.
package struct ExportRecord: Encodable, Sendable {
  package struct File: Encodable, Sendable {
    /// This is the kind of the exported workload: `app`, `pod`, `group` or `job`.
    package var kind: String
    package var id: String
    /// The path is relative to the export directory.
    package var path: String
    /// This is the package's name and version. The field is absent unless Cosmos, the DC/OS package
    /// manager, installed the workload.
    package var packageName: String?
    /// The workload refers to these servers of DC/OS's former vendor, which are known to have been
    /// shut down.
    package var goneHosts: [String]
    /// The workload refers to these servers of DC/OS's former vendor, which have probably been shut
    /// down.
    package var probablyGoneHosts: [String]
  }

  package var schema = 1
  package var cluster: String
  package var directory: String
  package var files: [File]
  /// Maps each kind of workload that could not be exported to the reason.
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
