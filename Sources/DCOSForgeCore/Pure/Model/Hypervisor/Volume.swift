package struct VolumeID: Hashable, Sendable {
  package var name: String
  package var pool: String
  /// This is the hypervisor's name in the cluster file.
  package var hypervisor: String

  package init(_ name: String, in pool: String, on hypervisor: String) {
    self.name = name
    self.pool = pool
    self.hypervisor = hypervisor
  }
}

/// The observed state of a storage volume.
package struct VolumeRecord: Hashable, Sendable {
  package var name: String
  /// The capacity is the virtual size.
  package var capacity: ByteCount
  /// The allocation is the space that the volume occupies on the host.
  package var allocation: ByteCount
  /// This is the time of the last write in seconds since 1970, or nil if libvirt does not report
  /// it.
  package var modified: Int64?
  package var backing: String?

  package init(name: String, capacity: ByteCount, allocation: ByteCount, modified: Int64?) {
    self.name = name
    self.capacity = capacity
    self.allocation = allocation
    self.modified = modified
  }
}

extension String {
  package var fileName: String { split(separator: "/").last.map(String.init) ?? self }

  /// This is the absolute path without `.`, `..` and redundant slashes. A string that is not an
  /// absolute path is returned unchanged.
  package var normalizedPath: String {
    guard hasPrefix("/") else { return self }
    var parts: [Substring] = []
    for part in split(separator: "/") where part != "." {
      if part == ".." { _ = parts.popLast() } else { parts.append(part) }
    }
    return "/" + parts.joined(separator: "/")
  }

  /// Returns whether two paths are equal after normalization. Symbolic links are not resolved,
  /// because libvirt offers no way to do so.
  package func isSamePath(as other: String) -> Bool {
    self == other || normalizedPath == other.normalizedPath
  }
}
