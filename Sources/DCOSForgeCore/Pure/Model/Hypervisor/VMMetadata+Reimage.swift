extension VMMetadata {
  /// The changes that an agent cannot get together with its data disks and reservations.
  package func changes(preventingReimageTo wanted: VMMetadata) -> [MachineChange] {
    let shrinks = wanted.workDiskSize < workDiskSize
    return MachineChange.changes(from: self, to: wanted).filter { change in
      switch change.part {
      case .role, .address: return true
      case .disk: return shrinks
      case .dataDisks:
        // This includes new disks that would hide a directory of a kept one.
        let affected = wanted.dataDisks.filter { new in dataDisks.contains { $0.holds(new.mount) } }
        return shrinks || !DataDisk.canChange(from: dataDisks, to: affected)
      default: return change.need == .keys || change.need == .scratch
      }
    }
  }

  /// In bytes, of the disk with Mesos's default work directory, whose offer cannot shrink.
  private var workDiskSize: Int64 {
    let disk = dataDisks.filter { $0.holds("/var/lib/mesos/slave") }.max { $0.mount < $1.mount }
    return (disk?.size ?? parts[.disk].flatMap { ByteCount($0) })?.bytes ?? 0
  }
}

extension DataDisk {
  package func holds(_ path: String) -> Bool { (path + "/").hasPrefix(mount + "/") }
}
