/// What a new definition of a node's VM takes over from an earlier one.
extension VMMetadata {
  package enum KeptDisks: Comparable {
    case none, data, all
  }

  /// Takes over what still holds for a VM that has these disks of `former`.
  package mutating func inherit(from former: VMMetadata?, keeping disks: KeptDisks) {
    guard let former else { return }
    // A drain is about the agent's hardware, and so outlives all of its disks.
    if let drain = former.drain { try? apply(.keptOut(drain)) }
    guard disks >= .data else { return }
    agentID = former.agentID
    replacedDisk = replacedDisk ?? former.replacedDisk
    guard disks == .all else { return }
    if let line = former.lifecycle.nextHostKey { try? apply(.hostKeyOffered(line: line)) }
    userKeys = former.userKeys
    let assumed = parts.filter { [.image, .userKey].contains($0.key) }
    keepSystemDiskSettings(of: former)
    parts.merge(assumed) { recorded, _ in recorded }
  }

  /// Keeps the settings that are on the system disk, and that no definition of the VM can change.
  package mutating func keepSystemDiskSettings(of former: VMMetadata) {
    for part in [MachinePart.image, .userKey, .hostKey] { parts[part] = former.parts[part] }
    for change in MachineChange.changes(from: former, to: self) where change.need == .live {
      parts[change.part] = former.parts[change.part]
      if change.part == .login { keyLabels = former.keyLabels }
    }
  }
}
