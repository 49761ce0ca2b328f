/// A disk of a VM besides its system disk, identified by its mount point.
package struct DataDisk: Hashable, Sendable {
  package enum FileSystem: String, CaseIterable, Sendable {
    case ext4, xfs
  }

  package static let maximumCount = 16

  package var mount: String
  package var size: ByteCount
  package var fileSystem: FileSystem
  /// The name of an existing storage pool, or nil for the cluster's own.
  package var pool: String?

  package init(mount: String, size: ByteCount, fileSystem: FileSystem = .ext4, pool: String? = nil)
  {
    self.mount = mount
    self.size = size
    self.fileSystem = fileSystem
    self.pool = pool
  }

  /// The serial number by which the guest finds the disk. virtio limits it to 20 characters.
  package var serial: String {
    "data-" + SHA256Sum(hashing: Array(mount.utf8)).description.prefix(8)
  }

  private var settings: String { "\(size) \(fileSystem.rawValue)" + (pool.map { " \($0)" } ?? "") }

  /// Formats the disks, if any, for the VM's metadata, such as `/data 9GiB xfs fast`.
  package static func text(_ disks: [DataDisk]) -> String? {
    let entries = disks.sorted { $0.mount < $1.mount }.map { "\($0.mount) \($0.settings)" }
    return entries.isEmpty ? nil : entries.joined(separator: ", ")
  }

  static func list(in text: String) -> [DataDisk] {
    text.split(separator: ",").compactMap { entry in
      let words = entry.split(separator: " ").map(String.init)
      guard (3...4).contains(words.count), words[0].hasPrefix("/"), let size = ByteCount(words[1]),
        let fileSystem = FileSystem(rawValue: words[2])
      else { return nil }
      return DataDisk(
        mount: words[0], size: size, fileSystem: fileSystem, pool: words.dropFirst(3).first)
    }
  }

  /// Describes the differences between two results of ``text(_:)``, disk by disk.
  static func changes(from old: String, to new: String) -> String {
    let old = list(in: old)
    let new = list(in: new)
    let changed = old.filter { !new.contains($0) }.map { disk in
      new.first { $0.mount == disk.mount }.map { "\(disk.mount) \(disk.settings) → \($0.settings)" }
        ?? "remove \(disk.mount)"
    }
    let added = new.filter { disk in !old.contains { $0.mount == disk.mount } }
    return (changed + added.map { "add \($0.mount) \($0.settings)" }).joined(separator: ", ")
  }

  /// Returns whether a VM's data disks can be changed without losing or hiding data. Existing disks
  /// may only grow, and new disks must be Mesos MOUNT volumes.
  static func canChange(from old: [DataDisk], to new: [DataDisk]) -> Bool {
    let areKept = old.allSatisfy { disk in
      new.contains {
        ($0.mount, $0.fileSystem, $0.pool) == (disk.mount, disk.fileSystem, disk.pool)
          && $0.size >= disk.size
      }
    }
    return areKept
      && new.allSatisfy { disk in
        disk.mount.hasPrefix("/dcos/volume") || old.contains { $0.mount == disk.mount }
      }
  }
}
