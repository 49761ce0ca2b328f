import ForgeClusterAccess
package import ForgeEngine
package import ForgeModel
package import ForgePlanning
import ForgePorts

extension ClusterOwnership {
  /// Checks whether the cluster's VMs, or else kept disks, belong to this file and state directory.
  package static func read(
    _ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext
  ) async throws(ForgeError) -> ClusterOwnership {
    let domains = try await context.hypervisors.domains()
    var disks: [KeptDisk] = []
    if ClusterIdentity(spec).owned(among: domains).isEmpty,
      context.hypervisors.excluded.count < context.hypervisors.names.count
    {
      disks = try await Observer.readHypervisorObjects(of: spec, context, reachableOnly: true)
        .keptDisks
    }
    return ClusterOwnership(spec, keys: keys, domains: domains, keptDisks: disks)
  }
}
