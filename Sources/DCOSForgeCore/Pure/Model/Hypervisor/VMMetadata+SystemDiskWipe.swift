extension VMMetadata {
  /// Returns the changes that a new system disk cannot apply to an agent that keeps its data disks
  /// and Mesos reservations.
  package func changes(preventingSystemDiskWipeTo wanted: VMMetadata) -> [MachineChange] {
    let shrinks = wanted.workDiskSize < workDiskSize
    return MachineChange.changes(from: self, to: wanted).filter { change in
      switch change.part {
      case .role, .address: return true
      case .disk: return shrinks
      case .dataDisks:
        // Compare only the wanted disks that are mounted at or below an existing disk's mount
        // point. This includes a new disk that would hide a directory of an existing one.
        let affected = wanted.dataDisks.filter { new in
          dataDisks.contains { $0.containsPath(new.mount) }
        }
        return shrinks || !DataDisk.canChange(from: dataDisks, to: affected)
      default: return change.need == .keys || change.need == .scratch
      }
    }
  }

  /// The size in bytes of the disk with Mesos's default work directory. It must not shrink, because
  /// the agent offers its space as a resource.
  private var workDiskSize: Int64 {
    let disk = dataDisks.filter { $0.containsPath("/var/lib/mesos/slave") }.max {
      $0.mount < $1.mount
    }
    return (disk?.size ?? parts[.disk].flatMap { ByteCount($0) })?.bytes ?? 0
  }
}

extension DataDisk {
  package func containsPath(_ path: String) -> Bool { (path + "/").hasPrefix(mount + "/") }
}
