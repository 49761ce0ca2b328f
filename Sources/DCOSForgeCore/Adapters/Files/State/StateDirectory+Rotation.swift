package import ForgeKeys
package import ForgeModel
internal import FoundationEssentials

extension StateDirectory {
  private var formerKeysPath: String { path + "/former-keys" }

  private var formerKeyNumbers: [Int] {
    let names = try? FileManager.default.contentsOfDirectory(atPath: formerKeysPath)
    return (names ?? []).compactMap { UInt16($0).map(Int.init) }.sorted(by: >)
  }

  /// Returns the readable user keys that `current` has replaced, the latest first.
  package func formerUserKeys(besides current: KeyPair) -> [(key: KeyPair, path: String)] {
    formerKeyNumbers.compactMap { number in
      let path = "\(formerKeysPath)/\(number)"
      guard let former = try? key(at: path), former.publicKey != current.publicKey else {
        return nil
      }
      return (former, path)
    }
  }

  /// Generates a new user key. The old one is kept, because it is the only way into a snapshot or
  /// a disk that missed the change.
  package func replaceUserKey(comment: String) throws(ForgeError) {
    try make()
    if let old = try key(at: userKeyPath) {
      try PrivateFile.makeDirectory(formerKeysPath)
      let number = (formerKeyNumbers.first ?? 0) + 1
      try PrivateFile.write(old.privateKeyFile.utf8, to: "\(formerKeysPath)/\(number)")
    }
    try PrivateFile.write(KeyPair.generate(comment: comment).privateKeyFile.utf8, to: userKeyPath)
  }

  func nextHostKeyPath(_ node: NodeName, _ generation: Int) -> String {
    hostKeyPath(node, generation) + ".next"
  }

  func nextHostKey(of node: NodeName, _ generation: Int) -> KeyPair? {
    try? key(at: nextHostKeyPath(node, generation))
  }

  /// Generates the key that will replace the node's host key. One from an interrupted rotation
  /// stays, because the node may present it already.
  package func prepareNextHostKey(of node: NodeName) throws(ForgeError) {
    let generation = try generation(of: node)
    try removeCorruptKey(at: nextHostKeyPath(node, generation))
    _ = try KeyPair.stored(at: nextHostKeyPath(node, generation), comment: node.description)
    // An undone wipe leaves the key of the next generation, which a later wipe would use.
    try? FileManager.default.removeItem(atPath: hostKeyPath(node, generation + 1))
  }

  /// Replaces each VM's host key by its next one, if the VM's metadata records that.
  package func settleHostKeys(of vms: [VMMetadata]) throws(ForgeError) {
    for vm in vms {
      guard let next = nextHostKey(of: vm.node, vm.generation),
        HostKey.line(of: next.publicKey) == vm.parts[.hostKey]
      else { continue }
      try PrivateFile.write(next.privateKeyFile.utf8, to: hostKeyPath(vm.node, vm.generation))
      try? FileManager.default.removeItem(atPath: nextHostKeyPath(vm.node, vm.generation))
    }
  }
}
