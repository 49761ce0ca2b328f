package import ForgeModel

/// This tracks the fingerprints of the keys that were removed from `ssh.authorized_keys`. Only `up`
/// authorizes a revoked key again, because other commands often run unattended with an outdated
/// copy of the cluster file.
package struct Revocations: Hashable, Sendable {
  /// These are the fingerprints of the SSH keys that stay revoked, or are revoked by this run.
  package fileprivate(set) var revoked: Set<String> = []
  /// These are the fingerprints of the revoked SSH keys that this run authorizes again.
  package fileprivate(set) var reauthorized: Set<String> = []
  fileprivate(set) var warnings: [String] = []
  /// This is true if the cluster file lists a revoked key. Such a file may also lack the key that
  /// replaced the revoked one.
  fileprivate var isFileOutdated = false

  /// Returns true if the VM's authorized SSH keys must be left unchanged. That is the case if the
  /// cluster file is outdated, because it still lists a revoked key, and the VM has no revoked key.
  func leavesKeysUnchanged(_ metadata: VMMetadata) -> Bool {
    isFileOutdated && revoked.isDisjoint(with: metadata.keyLabels.map(Self.fingerprint))
  }

  /// Returns the fingerprint in an SSH key's label, which is the text before the first space.
  fileprivate static func fingerprint(_ label: String) -> String {
    String(label.prefix { $0 != " " })
  }

  /// Updates the set of revoked keys in a VM's metadata, after the key list has been applied to
  /// that VM.
  package func record(in metadata: inout VMMetadata) {
    metadata.revokedKeys = metadata.revokedKeys.union(revoked).subtracting(reauthorized)
  }
}

extension WantedCluster {
  /// Returns the wanted cluster with the key revocations that the VMs' metadata records. For every
  /// command except `up`, the revoked keys are also dropped from `ssh.authorized_keys`.
  func honoringRevocations(in observed: ObservedCluster, for command: Command) -> WantedCluster {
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
    if own.isFileOutdated { own.revoked = recorded }
    wanted.revocations = own
    return wanted
  }
}
