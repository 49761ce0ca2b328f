package import ForgeKeys
package import ForgeModel
import ForgeSupport
internal import FoundationEssentials

extension StateDirectory {
  /// Returns the cluster's keys, creating and saving any that are missing. The nodes in `sparing`
  /// may already have keys, so no new host key is saved for them, and no new user key is saved
  /// unless `sparing` is empty. If the cluster file lists `personalKey`, a new user key is revoked
  /// together with it.
  package func keys(
    for spec: ClusterSpec, sparing: Set<NodeName> = [], personalKey: String? = nil
  ) throws(ForgeError) -> (user: KeyPair, all: ClusterKeys) {
    try make()
    let listed = spec.ssh.authorizedKeys.compactMap { AuthorizedKey($0)?.fingerprint }
    let own = personalKey.flatMap { AuthorizedKey($0.trimmed)?.fingerprint }
    let keys = try keys(for: spec, sponsor: listed.first { $0 == own }) { node in
      node.map { !sparing.contains($0) } ?? sparing.isEmpty
    }
    try writeKnownHosts(of: spec, keys: keys.all)
    return keys
  }

  /// Saves and returns the keys for the generations after `current`, without changing a generation.
  /// known_hosts accepts each node's old and new key, because the run may end with either VM.
  package func nextKeys(
    for spec: ClusterSpec, past current: [NodeName: Int], sparing: Set<NodeName> = []
  ) throws(ForgeError) -> ClusterKeys {
    let present = try keys(for: spec, sparing: sparing).all
    var keys = present
    for (node, generation) in current {
      let (next, key) = try nextGeneration(of: node, past: generation)
      keys.hosts[node] = ClusterKeys.Host(key, generation: next)
      keys.missing[node] = nil
      keys.faults[node] = nil
    }
    let old = present.hosts.filter { current[$0.key] != nil && present.missing[$0.key] == nil }
    try writeKnownHosts(of: spec, keys: keys, oldHostKeys: old.mapValues(\.key.publicBytes))
    return keys
  }

  package func writeKnownHosts(
    of spec: ClusterSpec, keys: ClusterKeys, oldHostKeys: [NodeName: [UInt8]] = [:]
  ) throws(ForgeError) {
    // An imported cluster uses the operator's known_hosts, and may share its name with a built one.
    guard spec.imported == nil else { return }
    var known = ""
    for node in spec.nodes where node.existing?.login == nil && keys.missing[node.name] == nil {
      let current = node.existing?.hostKey ?? keys.hosts[node.name]?.key.publicBytes
      let port = spec.ssh.login(of: node).port
      let next = keys.hosts[node.name]?.next?.publicBytes
      for case let key? in [current, next, oldHostKeys[node.name]] {
        for host in [node.name.description, node.address.description] {
          known += HostKey.knownHostsLine(address: host, port: port, publicKey: key) + "\n"
        }
      }
    }
    if (try? text(of: knownHostsPath)) != known {
      try PrivateFile.write(known.utf8, to: knownHostsPath)
    }
  }

  /// Reads the cluster's keys without saving any. A missing key gets a placeholder, and its node is
  /// listed in ``ClusterKeys/missing``.
  package func readKeys(
    for spec: ClusterSpec
  ) throws(ForgeError) -> (user: KeyPair, all: ClusterKeys) {
    try keys(for: spec) { _ in false }
  }

  package func save(userKey: KeyPair) throws(ForgeError) {
    guard try text(of: userKeyPath) == nil else { return }
    try PrivateFile.write(userKey.privateKeyFile.utf8, to: userKeyPath, replacing: false)
  }

  /// Loads the keys, and generates any that are missing. `saves` decides whether a node's new host
  /// key is saved, and is called with nil for the user key.
  private func keys(
    for spec: ClusterSpec, sponsor: String? = nil, saves: (NodeName?) -> Bool
  ) throws(ForgeError) -> (user: KeyPair, all: ClusterKeys) {
    var unsaved: Set<NodeName?> = []
    func missing(_ path: String, of node: NodeName?) throws(ForgeError) -> KeyPair {
      let comment =
        node?.description ?? AuthorizedKey.userKeyComment(of: spec.name, sponsor: sponsor)
      if saves(node) { return try KeyPair.stored(at: path, comment: comment) }
      unsaved.insert(node)
      return try KeyPair.generate(comment: comment)
    }
    let keptUser = try key(
      at: userKeyPath,
      remedy: .run("adopt --identity FILE", to: "move it aside, then give the nodes a new key"))
    let user = if let keptUser { keptUser } else { try missing(userKeyPath, of: nil) }
    var all = ClusterKeys(userPublicLine: user.publicLine, hosts: [:])
    all.directory = path
    all.formerUserLines = formerUserKeys(besides: user).map(\.key.publicLine)
    for node in spec.nodes where node.existing == nil {
      let (generation, kept): (Int, KeyPair?)
      do throws(ForgeError) {
        generation = try self.generation(of: node.name)
        kept = try key(at: hostKeyPath(node.name, generation))
      } catch {
        all.faults[node.name] = error
        continue
      }
      let pair =
        if let kept { kept } else {
          try missing(hostKeyPath(node.name, generation), of: node.name)
        }
      all.hosts[node.name] = ClusterKeys.Host(pair, generation: generation)
      all.hosts[node.name]?.next = nextHostKey(of: node.name, generation).map { .init($0) }
    }
    for node in spec.nodes
    where node.existing?.login == nil && !unsaved.isDisjoint(with: [nil, node.name]) {
      var error =
        unsaved.contains(nil)
        ? all.missingUserKey(on: "\(node.name)") : all.missingHostKey(of: node.name)
      error.next.append(
        node.existing == nil
          ? .run("up", to: "if the VM does not exist yet")
          : .run("adopt --identity FILE", to: "if the machine has not been adopted yet"))
      all.missing[node.name] = error
    }
    return (user, all)
  }

  /// Deletes the nodes' corrupt host key and generation files, so that they count as missing.
  package func removeCorruptFiles(of nodes: [NodeSpec]) throws(ForgeError) {
    for node in nodes.map(\.name) {
      if let text = try text(of: generationPath(node)), Self.count(text) == nil {
        try? FileManager.default.removeItem(atPath: generationPath(node))
      }
      try removeCorruptKey(at: hostKeyPath(node, try generation(of: node)))
    }
  }

  func removeCorruptKey(at path: String) throws(ForgeError) {
    if let text = try text(of: path), (try? KeyPair(privateKeyFile: text)) == nil {
      try? FileManager.default.removeItem(atPath: path)
    }
  }

  /// Atomically gives each node a new host key and a generation past that of its VM in `current`.
  /// The keys are saved first. Renaming one file with all new generations then commits the change.
  package func advanceGenerations(past current: [NodeName: Int]) throws(ForgeError) {
    try Self.deciding.withLock { (_) throws(ForgeError) in try commitGenerations(current) }
  }

  /// A lock on changes to generations, which `adopt` makes for several nodes concurrently.
  private static let deciding = Locked(())

  private func commitGenerations(_ standing: [NodeName: Int]) throws(ForgeError) {
    try make()
    try applyCommittedGenerations()
    var lines: [String] = []
    for (node, generation) in standing.sorted(by: { $0.key < $1.key }) {
      lines.append("\(node) \(try nextGeneration(of: node, past: generation).number)\n")
    }
    try PrivateFile.write(lines.joined().utf8, to: commitPath)
    try applyCommittedGenerations()
  }

  /// Returns the node's next generation, and its host key, which is saved if it is new.
  private func nextGeneration(of node: NodeName, past generation: Int) throws(ForgeError)
    -> (number: Int, key: KeyPair)
  {
    let next = max(try self.generation(of: node), generation) + 1
    guard VMMetadata.generations.contains(next) else {
      throw ForgeError(
        .refused, "has reached the maximum number of reimages", on: node.description,
        observed: "generation \(next - 1)", next: [.edit("give the node another name")],
        disposition: .final)
    }
    try removeCorruptKey(at: hostKeyPath(node, next))
    return (next, try KeyPair.stored(at: hostKeyPath(node, next), comment: node.description))
  }

  /// Moves the generations from the commit file into each node's own file.
  private func applyCommittedGenerations() throws(ForgeError) {
    let committedGenerations = try committedGenerations()
    for node in committedGenerations.keys.sorted() {
      let generation = try generation(of: node, deciding: committedGenerations)
      try PrivateFile.write("\(generation)\n".utf8, to: generationPath(node))
    }
    try? FileManager.default.removeItem(atPath: commitPath)
  }

  /// Returns the generations in the file that commits a change for several nodes at once. A corrupt
  /// file counts as absent, because nothing acts on a change before each node's own file has it.
  private func committedGenerations() throws(ForgeError) -> [NodeName: Int] {
    var counts: [NodeName: Int] = [:]
    for line in try text(of: commitPath)?.split(separator: "\n") ?? [] {
      let words = line.split(separator: " ")
      guard words.count == 2, let node = NodeName(String(words[0])),
        let count = Self.count(words[1])
      else { return [:] }
      counts[node] = count
    }
    return counts
  }

  /// Resets the nodes to earlier generations, whose host keys are still saved.
  package func restore(generations: [NodeName: Int]) throws(ForgeError) {
    try make()
    try applyCommittedGenerations()
    for (node, generation) in generations.sorted(by: { $0.key < $1.key }) {
      try PrivateFile.write("\(generation)\n".utf8, to: generationPath(node))
    }
  }

  /// Saves the host key and generation of a node's existing VM. The key is written first, so that a
  /// saved generation always has its key.
  package func adopt(_ key: KeyPair, of node: NodeName, generation: Int) throws(ForgeError) {
    try make()
    try PrivateFile.write(key.privateKeyFile.utf8, to: hostKeyPath(node, generation))
    try PrivateFile.write("\(generation)\n".utf8, to: generationPath(node))
    try? FileManager.default.removeItem(atPath: nextHostKeyPath(node, generation))
  }

  package func hostKey(of node: NodeName, generation: Int) -> KeyPair? {
    try? key(at: hostKeyPath(node, generation))
  }

  func generation(of node: NodeName) throws(ForgeError) -> Int {
    try generation(of: node, deciding: try committedGenerations())
  }

  private func generation(
    of node: NodeName, deciding counts: [NodeName: Int]
  ) throws(ForgeError) -> Int {
    let path = generationPath(node)
    let committedGenerations = counts[node]
    guard let text = try text(of: path) else { return committedGenerations ?? 1 }
    guard let own = Self.count(text) ?? committedGenerations else {
      throw Self.corruptFileError(path)
    }
    return max(own, committedGenerations ?? 1)
  }

  private static func count(_ text: some StringProtocol) -> Int? {
    let digits = text.hasSuffix("\n") ? text.dropLast() : text[...]
    guard let count = Int(digits), String(count) == digits,
      VMMetadata.generations.contains(count)
    else { return nil }
    return count
  }

  func key(
    at path: String, remedy: Remedy = recovery
  ) throws(ForgeError) -> KeyPair? {
    guard let text = try text(of: path) else { return nil }
    guard let pair = try? KeyPair(privateKeyFile: text) else {
      throw Self.corruptFileError(path, remedy: remedy)
    }
    return pair
  }

  static let recovery = Remedy.run("adopt", to: "recover it from the node")

  private static func corruptFileError(_ path: String, remedy: Remedy = recovery) -> ForgeError {
    ForgeError(
      .configuration, "a file in the state directory is corrupt", on: path, next: [remedy])
  }

  private func text(of path: String) throws(ForgeError) -> String? {
    try PrivateFile.read(path).map { String(decoding: $0, as: UTF8.self) }
  }

  func hostKeyPath(_ node: NodeName, _ generation: Int) -> String {
    "\(path)/hosts/\(node)-\(generation)"
  }
  private func generationPath(_ node: NodeName) -> String {
    "\(generationsPath)/\(node).generation"
  }
  private var commitPath: String { generationsPath + "/decided" }
}

extension ClusterKeys.Host {
  fileprivate init(_ pair: KeyPair, generation: Int) {
    self.init(key: .init(pair), generation: generation)
  }
}

extension ClusterKeys.HostKey {
  fileprivate init(_ pair: KeyPair) {
    self.init(
      privateText: pair.privateKeyFile, publicLine: pair.publicLine, publicBytes: pair.publicKey)
  }
}
