package import ForgeModel
import ForgeSupport
internal import FoundationEssentials
import FoundationXML

/// The stored form of ``VMMetadata``, which docs/formats.md outlines. Only this file knows it.
///
/// Earlier releases wrote less: `authorized-keys` is absent up to 0.1.0, `revoked-keys` up to
/// 0.2.0, `cluster-id` up to 0.3.0, `user-keys` up to 0.5.0, and `access` up to 0.6.0. `replaces`
/// is absent up to 0.4.0, where the last disk that served counts.
///
/// A key in the `revoked-keys` of any VM counts as revoked on all. In `user-keys`, the comment
/// `dcosforge-CLUSTER via FINGERPRINT` names the key with which a user key was adopted.
extension DomainXML {
  /// Returns the metadata element without its namespace, which libvirt adds itself.
  package static func metadataXML(_ metadata: VMMetadata) -> String {
    element(metadata, prefix: "").rendered
  }

  static func metadataElement(_ metadata: VMMetadata) -> XMLElement {
    let element = element(metadata, prefix: prefix + ":")
    element.add("xmlns:\(prefix)", namespace)
    return element
  }

  private static func element(_ metadata: VMMetadata, prefix: String) -> XMLElement {
    let keys = metadata.keyLabels.joined(separator: "\n")
    let element = XMLElement(
      prefix + "node",
      [
        "cluster": metadata.cluster, "node": metadata.node.description,
        "role": metadata.role.rawValue, "address": metadata.address.description,
        "generation": String(metadata.generation),
        "answered": metadata.hasCompletedFirstBoot ? "yes" : "no",
      ],
      MachinePart.allCases.map { part in
        metadata.parts[part].map { XMLElement(prefix + part.rawValue, text: $0) }
      } + [
        keys.isEmpty ? nil : XMLElement(prefix + "authorized-keys", text: keys),
        metadata.access.map { accessElement($0, prefix: prefix) },
      ])
    if metadata.isLayerBuilder { element.add("prepares-layer", "yes") }
    func add(_ attribute: String, words: [String]) {
      if !words.isEmpty { element.add(attribute, words.joined(separator: " ")) }
    }
    add("pending", words: pendingWords(of: metadata))
    add("kept-disks", words: metadata.lifecycle.keptSerials)
    add("revoked-keys", words: metadata.revokedKeys.sorted())
    if !metadata.userKeys.isEmpty {
      element.add("user-keys", metadata.userKeys.joined(separator: ","))
    }
    if let key = metadata.lifecycle.nextHostKey { element.add("next-host-key", key) }
    if metadata.isFromFile { element.add("source", "file") }
    if let id = metadata.clusterID { element.add("cluster-id", id) }
    if metadata.awaitsQuorumVerification { element.add("proved", "no") }
    if let snapshot = metadata.pendingSnapshotRestore { element.add("awaits-snapshot", snapshot) }
    if let id = metadata.agentID { element.add("agent-id", id) }
    if let disk = metadata.replacedDisk { element.add("replaces", disk) }
    if let drain = metadata.drain {
      element.add("drained-since", drain.since)
      element.add("drain-reason", drain.reason)
      if !drain.isFinished { element.add("drain-finished", "no") }
    }
    if let patch = metadata.lifecycle.patch {
      add(patch.isDone ? "patched" : "patching", words: [patch.digest, "\(patch.time)"])
    }
    if let owners = metadata.lifecycle.volumeOwners {
      element.add("volumes-of", owners.joined(separator: " "))
    }
    return element
  }

  /// Returns the element, whose text is the keys in Base64, because XML cannot hold every comment.
  private static func accessElement(_ record: AccessRecord, prefix: String) -> XMLElement {
    let keys = Data(record.keys.joined(separator: "\n").utf8).base64EncodedString()
    let element = XMLElement(prefix + "access", text: keys)
    element.add("serial", String(record.serial))
    element.add("resolvers", record.resolvers.map(\.description).joined(separator: " "))
    if let network = record.network { element.add("network", network.text) }
    return element
  }

  /// Returns nil for a damaged copy, so that those of the other VMs count.
  private static func access(of element: XMLTree) -> AccessRecord? {
    let network = element["network"].map { NetworkAccess(text: $0) }
    guard let serial = element.number("serial", in: AccessRecord.serials), network != .some(nil),
      let keys = Data(base64Encoded: element.text)
    else { return nil }
    var record = AccessRecord(
      keys: String(decoding: keys, as: UTF8.self).split(separator: "\n").map(String.init),
      resolvers: (element.words("resolvers") ?? []).compactMap { IPv4Address($0) },
      network: network ?? nil)
    record.serial = serial
    return record
  }

  package static func metadata(in xml: String) -> VMMetadata? {
    XMLTree(xml).flatMap(metadata(of:))
  }

  static func metadata(of root: XMLTree) -> VMMetadata? {
    guard root.localName == "node",
      let cluster = root["cluster"],
      let node = root["node"].flatMap({ NodeName($0) }),
      let role = root["role"].flatMap({ NodeRole(rawValue: $0) }),
      let address = root["address"].flatMap({ IPv4Address($0) }),
      let generation = root.number("generation", in: VMMetadata.generations)
    else { return nil }
    var parts: [MachinePart: String] = [:]
    for part in MachinePart.allCases {
      parts[part] = root.first(localName: part.rawValue)?.text
    }
    var metadata = VMMetadata(
      cluster: cluster, node: node, role: role, address: address, generation: generation,
      parts: parts)
    do { metadata.lifecycle = try lifecycle(of: root) } catch { metadata.flaw = error.text }
    for event in records(of: root, role) { try? metadata.apply(event) }
    metadata.isFromFile = root["source"] == "file"
    metadata.clusterID = root["cluster-id"]
    metadata.agentID = root["agent-id"].flatMap { VMMetadata.isAgentID($0) ? $0 : nil }
    metadata.replacedDisk = root["replaces"]
    let keys = root.first(localName: "authorized-keys")?.text ?? ""
    metadata.keyLabels = keys.split(separator: "\n").map(String.init)
    metadata.revokedKeys = Set(root.words("revoked-keys") ?? [])
    metadata.userKeys = (root["user-keys"] ?? "").split(separator: ",").map(String.init)
      .filter { HostKey.publicKey(inLine: $0) != nil && !$0.contains(where: \.isNewline) }
    metadata.access = root.first(localName: "access").flatMap(access(of:))
    return metadata
  }

  /// Returns the events that restore the records which may go with any other work.
  private static func records(of root: XMLTree, _ role: NodeRole) -> [VMLifecycle.Event] {
    var events = root["next-host-key"].map { [VMLifecycle.Event.hostKeyOffered(line: $0)] } ?? []
    if role.isAgent, let since = root["drained-since"] {
      let (reason, isFinished) = (root["drain-reason"] ?? "", root["drain-finished"] != "no")
      events.append(.keptOut(DrainRecord(since: since, reason: reason, isFinished: isFinished)))
    }
    if let words = root.words("patched") ?? root.words("patching"), words.count == 2,
      let time = Int64(words[1])
    {
      let patch = PatchRecord(digest: words[0], time: time, isDone: root["patched"] != nil)
      events.append(.patchBegun(patch))
    }
    return events
  }

  private static func lifecycle(of root: XMLTree) throws(Flaw) -> VMLifecycle {
    func answer(_ name: String) throws(Flaw) -> Bool? {
      guard let text = root[name] else { return nil }
      guard ["yes", "no"].contains(text) else { throw Flaw(name, text, "is not yes or no") }
      return text == "yes"
    }
    let text = root["pending"] ?? ""
    var words = Set(root.words("pending") ?? [])
    // dcosforge up to 0.3.0 writes the single word `wipe`.
    if words.remove("wipe") != nil { words.formUnion(["replacement", "wiping"]) }
    // 0.3.0 leaves this word behind when it cancels a replacement.
    if !words.contains("replacement") { words.remove("uninstalled") }
    func take(_ word: String) -> Bool { words.remove(word) != nil }

    let stages: [(VMLifecycle.Setup, Bool)] = [
      (.superseded, take("superseded")), (.buildingLayer, try answer("prepares-layer") == true),
      (.firstBoot, try answer("answered") == false), (.installing, take("installation")),
    ]
    let systemDiskWipe: VMLifecycle.SystemDiskWipe? =
      switch (take("reimage"), take("recovery")) {
      case (false, false): nil
      case (true, false): .agreed
      case (true, true): .erasing
      case (false, true): .recovering
      }
    var replacement = take("replacement") ? VMLifecycle.Replacement() : nil
    for (word, fact) in replacementWords { replacement?[keyPath: fact] = take(word) }
    let disks: VMLifecycle.DiskWork? =
      take("disks") ? (take("new-disks") ? .replaceLost : .setUp) : nil
    var marks = Set(markWords.filter { take($0.key) }.values)
    if try answer("proved") == false { marks.insert(.quorum) }

    if let word = words.min() {
      let needed = word == "new-disks" ? "disks" : replacementWords[word].map { _ in "replacement" }
      let cause = needed.map { "has \(word) without \($0)" }
      throw Flaw("pending", text, cause ?? "has the unknown word \(word.shortened(to: 40).escaped)")
    }
    let setup = stages.first(where: \.1)?.0 ?? .installed
    guard
      let lifecycle = VMLifecycle(
        setup, systemDiskWipe: systemDiskWipe, replacement: replacement, disks: disks, marks: marks,
        keptSerials: root.words("kept-disks") ?? [], volumeOwners: root.words("volumes-of"),
        awaitedSnapshot: root["awaits-snapshot"])
    else {
      let other = setup == .superseded ? "superseded" : #"prepares-layer="yes""#
      throw Flaw("pending", text, "has work that cannot go with \(other)")
    }
    return lifecycle
  }

  private static func pendingWords(of metadata: VMMetadata) -> [String] {
    let lifecycle = metadata.lifecycle
    let stages = [
      "installation": metadata.awaitsInstallation, "superseded": lifecycle.setup == .superseded,
      "reimage": metadata.awaitsNewSystemDisk, "recovery": metadata.isPastCheckpoint,
      "disks": metadata.awaitsDiskSetup, "new-disks": metadata.replacesLostDisks,
      "replacement": metadata.isPendingReplacement,
    ]
    let facts = replacementWords.filter { lifecycle.replacement?[keyPath: $0.value] == true }
    let marks = markWords.filter { metadata.has($0.value) }
    return (Array(stages.filter(\.value).keys) + facts.keys + marks.keys).sorted()
  }

  private static let markWords: [String: VMLifecycle.Mark] = [
    "blank": .blank, "trial": .trial, "rejoin": .rejoin, "reactivation": .reactivation,
    "verification": .verification, "gone": .gone,
  ]

  private static let replacementWords:
    [String: any WritableKeyPath<VMLifecycle.Replacement, Bool> & Sendable] = [
      "wiping": \.isWipe, "masters-stay": \.leavesMasters, "missing-disk": \.lackedSystemDisk,
      "uninstalled": \.wasUninstalled,
    ]

  private struct Flaw: Error {
    let text: String

    init(_ attribute: String, _ value: String, _ cause: String) {
      text = "\(attribute)=\"\(value.shortened(to: 200).escaped)\" \(cause)"
    }
  }
}

extension XMLTree {
  fileprivate func words(_ attribute: String) -> [String]? {
    self[attribute]?.split(separator: " ").map(String.init)
  }
}
