package import ForgeModel

/// The fingerprints of revoked user keys, and of the keys that were removed from
/// `ssh.authorized_keys`. Only `up` authorizes one of the latter again, because other commands
/// often run unattended with an outdated cluster file.
package struct Revocations: Hashable, Sendable {
  /// The keys that stay revoked, or that this run revokes.
  package internal(set) var revoked: Set<String> = []
  package fileprivate(set) var reauthorized: Set<String> = []
  var warnings: [String] = []
  /// Whether the cluster file may lack a newer key: it lists a revoked one, or `repair` finds a key
  /// on the VMs that it does not list.
  fileprivate var isFileOutdated = false

  func leavesKeysUnchanged(_ metadata: VMMetadata) -> Bool {
    isFileOutdated && revoked.isDisjoint(with: metadata.listedKeys)
  }

  fileprivate static func fingerprint(_ label: String) -> String {
    String(label.prefix { $0 != " " })
  }

  /// Updates the revoked keys in a VM's metadata, once the key list has been applied to the VM.
  package func record(in metadata: inout VMMetadata) {
    metadata.revokedKeys = metadata.revokedKeys.union(revoked).subtracting(reauthorized)
  }
}

extension WantedCluster {
  /// Returns the cluster with the revocations that the VMs' metadata records. Every command except
  /// `up` also drops the revoked keys from `ssh.authorized_keys`.
  func honoringRevocations(in observed: ObservedCluster, for request: Request) -> WantedCluster {
    let command = request.command
    let vms = ClusterIdentity(spec).owned(among: observed.domains).map(\.metadata)
    let vmMetadata = vms.isEmpty ? observed.keptDisks.compactMap(\.metadata) : vms
    let recorded = Set(vmMetadata.flatMap(\.revokedKeys))
    let labels =
      Set(vmMetadata.flatMap(\.keyLabels))
      + observed.seedKeys.values.joined().compactMap { AuthorizedKey($0)?.label }
    var wanted = self
    var own = revocations
    own.revoked.formUnion(recorded.union(labels.map(Revocations.fingerprint)))
    wanted.spec.ssh.authorizedKeys = spec.ssh.authorizedKeys.filter { line in
      guard let label = AuthorizedKey(line)?.label else { return true }
      let key = Revocations.fingerprint(label)
      if recorded.contains(key) {
        guard command == .up else {
          own.warnings.append(
            "ssh.authorized_keys is not applied: it lists the revoked key \(label), which only "
              + "\(dcosforge: "up") authorizes again")
          own.isFileOutdated = true
          return false
        }
        if own.reauthorized.insert(key).inserted {
          own.warnings.append("key \(label) had been revoked, and will be authorized again")
        }
      }
      own.revoked.remove(key)
      return true
    }
    if request.isRepair, !own.isFileOutdated, !own.revoked.isSubset(of: recorded) {
      own.warnings.append(
        "ssh.authorized_keys is not applied: it lacks a key that the nodes accept; "
          + "\(dcosforge: "up") revokes that key")
      own.isFileOutdated = true
    }
    if own.isFileOutdated { own.revoked = recorded }
    wanted.revocations = own
    wanted.collectUserKeys(from: vmMetadata, for: command)
    return wanted
  }
}
