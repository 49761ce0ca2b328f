package import ForgeModel
package import ForgeNodeProtocol

/// A three-way merge of `ssh.authorized_keys`, a node's `authorized_keys` file, and the lines that
/// dcosforge added to that file.
package struct KeyChange: Sendable {
  package private(set) var edit: KeyEdit
  /// One line for each changed key, such as `revoke SHA256:… alice`.
  package private(set) var actions: [String] = []
  /// The keys in `ssh.authorized_keys` that were removed from the node by hand. Up to dcosforge
  /// 0.1.0, that was the only way to revoke a key.
  private var removedByHand: [AuthorizedKey] = []
  private var foreign: [AuthorizedKey] = []

  /// Merges `listed` with the node's keys, except the cluster's `own`. `isSeedInstalled` is false
  /// if a lost seed image was rebuilt from a later cluster file, as cloud-init ignores its keys.
  init(listed: [AuthorizedKey], own: String, found: KeysReport, isSeedInstalled: Bool) {
    edit = KeyEdit(own: own)
    func byKey(_ lines: some Sequence<String>) -> [String: [AuthorizedKey]] {
      Dictionary(grouping: lines.compactMap(AuthorizedKey.init), by: \.blob)
    }
    let file = byKey(found.file)
    let seed = byKey(found.seed.dropFirst())
    let applied = found.added.map { byKey($0) } ?? (isSeedInstalled ? seed : [:])
    let wanted = Dictionary(grouping: listed, by: \.blob)
    for blob in Set([file, seed, applied, wanted].flatMap(\.keys)).sorted() where blob != own {
      let present = file[blob] ?? []
      let keys = wanted[blob] ?? []
      // The seed image's keys always count as added by dcosforge, because `cloud-init clean`
      // reinstalls them.
      guard present.isEmpty || applied[blob] != nil || seed[blob] != nil else {
        foreign.append(present[0])
        continue
      }
      edit.after += keys.map(\.line)
      if let key = keys.first, keys == applied[blob] || present.elementsEqual(keys, by: Self.isCopy)
      {
        edit.during += keys.map(\.line)
        if present.isEmpty { removedByHand.append(key) }
        continue
      }
      edit.remove.append(blob)
      edit.append += keys.map(\.line)
      guard let key = keys.first ?? present.first else { continue }
      // While `authorized_keys` is being edited, record the key as managed by dcosforge. The
      // `pending` prefix keeps that record from matching any key line in the cluster file.
      edit.during.append("pending " + key.line)
      let verb = if keys.isEmpty { "revoke " } else if present.isEmpty { "add " } else { "update " }
      actions.append(verb + key.label)
    }
  }

  /// Adds the edits that leave the node, of the user keys in `present`, with those in `wanted`.
  fileprivate mutating func replaceUserKeys(_ present: [AuthorizedKey], by wanted: [AuthorizedKey])
  {
    for key in present where !wanted.contains(where: { $0.blob == key.blob }) {
      edit.remove.append(key.blob)
      actions.append("revoke " + key.label)
    }
    for key in wanted where !present.contains(where: { $0.blob == key.blob }) {
      edit.append.append(key.line)
      actions.append("add " + key.label)
    }
  }

  private static func isCopy(_ present: AuthorizedKey, of listed: AuthorizedKey) -> Bool {
    present == listed || present.line == listed.seedLine
  }

  package var summary: String? { actions.isEmpty ? nil : actions.joined(separator: "; ") }

  package func warnings(namingForeignKeys: Bool) -> [String] {
    removedByHand.map { key -> String in
      let cause = key.seedLine == nil ? "is not installed" : "was removed by hand"
      return
        "key \(key.label) \(cause); to restore it, run \(dcosforge: "up") without it, then with it"
    }
      + (namingForeignKeys ? foreign : []).map {
        "key \($0.label) stays authorized: dcosforge has no record of adding it"
      }
  }
}

extension Blueprint {
  /// Returns the change to a node's keys. An existing machine, which has no `metadata`, only loses
  /// revoked user keys.
  package func keyChange(_ found: KeysReport, metadata: VMMetadata?) -> KeyChange {
    let own = AuthorizedKey(wanted.keys.userPublicLine)?.blob ?? ""
    let listed = metadata == nil ? [] : listedKeys
    let known = wanted.userKeys + wanted.keys.formerUserLines + (metadata?.userKeys ?? [])
    let knownBlobs = Set(known.compactMap { AuthorizedKey($0)?.blob })
    let listedBlobs = Set(listed.map(\.blob))
    func userKey(in line: String) -> AuthorizedKey? {
      guard let key = AuthorizedKey(line), !listedBlobs.contains(key.blob) else { return nil }
      return key.isUserKey(of: spec.name) || knownBlobs.contains(key.blob) ? key : nil
    }
    func others(_ lines: some Sequence<String>) -> [String] {
      lines.filter { userKey(in: $0) == nil }
    }
    let seed: [String] =
      metadata == nil ? [] : Array(found.seed.prefix(1)) + others(found.seed.dropFirst())
    let installed = [seed, seed.map(AuthorizedKey.listedLine)].first { seed in
      seed.count > 1
        && metadata?.parts[.login] == Self.loginPart(wanted.spec.ssh, keys: Array(seed.dropFirst()))
    }
    var report = KeysReport(file: others(found.file), seed: installed ?? seed)
    report.added = found.added.map { others($0) }
    var change = KeyChange(
      listed: listed, own: own, found: report, isSeedInstalled: installed != nil)
    let present = found.file.compactMap(userKey).filter { $0.blob != own }
    var revoked = wanted.revocations.revoked
    // Without VMs, nothing records which keys were listed, but only those have become sponsors.
    if request.command == .up, spec.nodes.allSatisfy({ $0.existing != nil }) {
      let sponsors = Set(present.compactMap(\.sponsor))
      revoked.formUnion(sponsors.subtracting(listedKeys.map(\.fingerprint)))
    }
    let staying =
      metadata == nil
      ? present.filter { request.command != .keys && !$0.isRevoked(by: revoked) }
      : wanted.otherUserKeys.compactMap(AuthorizedKey.init)
    change.replaceUserKeys(present, by: staying)
    return change
  }

  /// A summary of the keys that the seed image lacks, which a new disk gets after its first boot.
  var unseededKeySummary: String? {
    unseededKeys.isEmpty ? nil : unseededKeys.map { "add \($0.label)" }.joined(separator: "; ")
  }

  func keySummary(from metadata: VMMetadata) -> String {
    guard
      !metadata.keyLabels.isEmpty
        || metadata.parts[.login] == Self.loginPart(wanted.spec.ssh, keys: [])
    else {
      let listed = keyLabels.map { "authorize \($0)" } + ["revoke keys that are no longer listed"]
      return (listed + userKeyActions(from: metadata)).joined(separator: "; ")
    }
    func labels(_ labels: [String], notIn others: [String]) -> [String] {
      let fingerprints = Set(others.map { $0.prefix { $0 != " " } })
      return labels.filter { !fingerprints.contains($0.prefix { $0 != " " }) }
    }
    let actions =
      labels(metadata.keyLabels, notIn: keyLabels).map { "revoke \($0)" }
      + labels(keyLabels, notIn: metadata.keyLabels).map { "add \($0)" }
      + userKeyActions(from: metadata)
    return actions.isEmpty ? "update options and comments" : actions.joined(separator: "; ")
  }
}
