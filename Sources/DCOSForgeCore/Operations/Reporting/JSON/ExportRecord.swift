import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol

package struct ExportRecord: Encodable, Sendable {
  package struct File: Encodable, Sendable {
    /// One of `app`, `pod`, `group` and `job`.
    package var kind: String
    package var id: String
    /// The path relative to the export directory.
    package var path: String
    /// The package's name and version, if Cosmos installed the workload.
    package var packageName: String?
    /// The servers of DC/OS's former vendor that the workload refers to and that are shut down.
    package var goneHosts: [String]
    /// The vendor's servers that the workload refers to and that are probably shut down.
    package var probablyGoneHosts: [String]
  }

  package var schema = 1
  package var cluster: String
  package var directory: String
  package var files: [File]
  /// The reason for each kind of workload that could not be exported.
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
