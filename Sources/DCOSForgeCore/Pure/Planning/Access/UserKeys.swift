package import ForgeModel

// Each operator's state directory has a user key of its own. A VM's metadata records those that
// its node accepts, and every VM gets those that any VM records and none has revoked.

extension VMMetadata {
  package func records(userKey line: String) -> Bool {
    userKeys.contains(line) || parts[.userKey] == Blueprint.userKeyPart([line])
  }

  /// The fingerprints of the keys that the node has from `ssh.authorized_keys`.
  var listedKeys: [String] { keyLabels.map { String($0.prefix { $0 != " " }) } }

  /// Records that the node accepts these user keys too.
  package mutating func add(userKeys lines: [String]) {
    userKeys = Set(userKeys + lines).sorted()
  }
}

extension ClusterKeys {
  /// Returns whether the VM accepts the current user key, a former one, or the identity. The latter
  /// does not count for a revoked state directory, whose run would authorize it again.
  package func hasUserKey(of metadata: VMMetadata) -> Bool {
    if ([userPublicLine] + formerUserLines).contains(where: metadata.records) { return true }
    return identity.map(metadata.listedKeys.contains) == true
      && AuthorizedKey(userPublicLine)?.isRevoked(by: metadata.revokedKeys) == false
  }

  package func hasHostKey(of metadata: VMMetadata) -> Bool {
    let host = hosts[metadata.node]
    return [host?.key, host?.next].contains { key in
      guard let line = key.map({ ForgeModel.HostKey.line(of: $0.publicBytes) }) else {
        return false
      }
      return line == metadata.parts[.hostKey] || line == metadata.lifecycle.nextHostKey
    }
  }

  /// Returns the keys with which a run reaches VMs that a snapshot or a kept disk has given other
  /// host keys. The current ones become the next, which the step `host-key` installs.
  package func reinstatingHostKeys(of vms: [VMMetadata]) -> ClusterKeys {
    var keys = self
    for vm in vms {
      guard var host = hosts[vm.node], host.generation == vm.generation else { continue }
      keys.missing[vm.node] = nil
      guard let earlier = vm.parts[.hostKey].flatMap(ForgeModel.HostKey.publicKey),
        earlier != host.key.publicBytes, earlier != host.next?.publicBytes
      else { continue }
      host.next = host.next ?? host.key
      host.key.publicBytes = earlier
      host.offered = vm.lifecycle.nextHostKey.flatMap(ForgeModel.HostKey.publicKey)
      keys.hosts[vm.node] = host
    }
    return keys
  }
}

extension WantedCluster {
  /// The public lines of all user keys that the VMs should accept, sorted.
  var userKeys: [String] { (otherUserKeys + [keys.userPublicLine]).sorted() }

  /// Collects the other operators' user keys, and revokes those that must go: all in a rotation,
  /// and otherwise each one that a revoked key has sponsored. The run's own key always stays.
  mutating func collectUserKeys(from vms: [VMMetadata], for command: Command) {
    guard var access else { return }
    defer { self.access = access }
    let lines = Set(otherUserKeys + vms.flatMap(\.userKeys) + keys.formerUserLines)
      .subtracting([keys.userPublicLine])
    let listed = Set(spec.ssh.authorizedKeys.compactMap { AuthorizedKey($0)?.blob })
    let recorded = Set(vms.flatMap(\.revokedKeys))
    let revokesListedKey = !access.revoked.isSubset(of: recorded)
    otherUserKeys = []
    for key in lines.sorted().compactMap(AuthorizedKey.init) where !listed.contains(key.blob) {
      if command == .keys || keys.formerUserLines.contains(key.line)
        || key.isRevoked(by: access.revoked)
      {
        access.revoked.insert(key.fingerprint)
        guard !recorded.contains(key.fingerprint), !keys.formerUserLines.contains(key.line) else {
          continue
        }
        access.warnings.append(
          "revokes another state directory's key \(key.label)"
            + (command == .keys
              ? "" : "; \(dcosforge: "keys rotate") also replaces the host keys that it holds"))
        continue
      }
      otherUserKeys.append(key.line)
      guard revokesListedKey, key.sponsor == nil else { continue }
      access.warnings.append(
        "another state directory's key \(key.label) stays authorized, as it belongs to no listed "
          + "key; \(dcosforge: "keys rotate") revokes it")
    }
    guard let own = AuthorizedKey(keys.userPublicLine) else { return }
    if let sponsor = own.sponsor, access.revoked.contains(sponsor) {
      access.warnings.append(
        "this state directory belongs to the revoked key \(sponsor), so another operator's "
          + "next run locks it out; to stay, run \(dcosforge: "adopt --identity FILE")")
    }
    if command == .keys, listed.contains(own.blob) {
      access.warnings.append(
        "key \(own.label) stays authorized until it is removed from ssh.authorized_keys")
    }
  }
}

extension Blueprint {
  /// The value of ``VMMetadata/userKeys`` once a node has the wanted keys.
  var recordedUserKeys: [String] {
    wanted.otherUserKeys.isEmpty && access.revoked.isEmpty ? [] : wanted.userKeys
  }

  /// Returns a refusal if a disk would return with revoked keys that this run cannot remove.
  func revokedKeysRefusal(booting disk: VMMetadata, from source: String) -> ForgeError? {
    let revoked = access.revoked
    let hasOtherUserKey =
      !Set(disk.userKeys).isSubset(of: wanted.userKeys)
      || !wanted.userKeys.contains(where: disk.records)
    guard !revoked.isEmpty, !wanted.keys.hasUserKey(of: disk),
      hasOtherUserKey || !revoked.isDisjoint(with: disk.listedKeys)
    else { return nil }
    return ForgeError(
      .refused, "would return with revoked keys, and without yours to remove them",
      on: disk.node.description,
      observed: "\(source) is older than this state directory's key; it accepts "
        + (disk.keyLabels.isEmpty ? "no listed key" : disk.keyLabels.brief),
      next: [
        .external(
          .provideFile,
          "add --identity FILE, with the private key for one of those, to up or snapshot restore; "
            + "or ask an operator of that time")
      ], disposition: .final)
  }

  func areUserKeysDue(in metadata: VMMetadata) -> Bool {
    metadata.parts[.userKey] != commonParts[.userKey] && wanted.keys.hasUserKey(of: metadata)
      && metadata.parts[.login]?.prefix { $0 != " " } == commonParts[.login]?.prefix { $0 != " " }
  }
}
