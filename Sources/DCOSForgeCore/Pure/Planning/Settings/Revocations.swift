package import ForgeModel

/// The keys that have left `ssh.authorized_keys`, by fingerprint.
///
/// Only `up` brings one back: other commands often run unattended, with their own copy of the file.
package struct Revocations: Hashable, Sendable {
  /// Those that stay revoked, or that this run revokes.
  package fileprivate(set) var revoked: Set<String> = []
  /// Those that this run authorizes again.
  package fileprivate(set) var lifted: Set<String> = []
  fileprivate(set) var warnings: [String] = []
  /// Whether the file lists a revoked key, and so may also lack the key that replaced it.
  fileprivate var isFileOutdated = false

  /// Whether a VM's keys are left as they are.
  func spares(_ metadata: VMMetadata) -> Bool {
    isFileOutdated && revoked.isDisjoint(with: metadata.keyLabels.map(Self.fingerprint))
  }

  /// The fingerprint in an ``AuthorizedKey/label``.
  fileprivate static func fingerprint(_ label: String) -> String {
    String(label.prefix { $0 != " " })
  }

  /// Notes in a VM's metadata that its keys now follow the list.
  package func record(in metadata: inout VMMetadata) {
    metadata.revokedKeys = metadata.revokedKeys.union(revoked).subtracting(lifted)
  }
}

extension WantedCluster {
  /// With the revocations that any VM records and, except for `up`, without those keys.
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
              + "`dcosforge up` authorizes again")
          own.isFileOutdated = true
          return false
        }
        if own.lifted.insert(key).inserted {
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
