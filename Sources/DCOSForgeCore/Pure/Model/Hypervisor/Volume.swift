/// Where a volume is.
package struct VolumeID: Hashable, Sendable {
  package var name: String
  package var pool: String
  /// The name of its hypervisor in the cluster file.
  package var hypervisor: String

  package init(_ name: String, in pool: String, on hypervisor: String) {
    self.name = name
    self.pool = pool
    self.hypervisor = hypervisor
  }
}

/// A volume as it is.
package struct VolumeRecord: Hashable, Sendable {
  package var name: String
  /// The virtual size.
  package var capacity: ByteCount
  /// The space that it takes on the host.
  package var allocation: ByteCount
  /// When it was last written, in seconds since 1970; nil if libvirt does not say.
  package var modified: Int64?
  /// The path of its backing file.
  package var backing: String?

  package init(name: String, capacity: ByteCount, allocation: ByteCount, modified: Int64?) {
    self.name = name
    self.capacity = capacity
    self.allocation = allocation
    self.modified = modified
  }
}

extension String {
  /// The last component of a path.
  package var fileName: String { split(separator: "/").last.map(String.init) ?? self }

  /// An absolute path without `.`, `..` and extra slashes; any other text as it is.
  package var normalizedPath: String {
    guard hasPrefix("/") else { return self }
    var parts: [Substring] = []
    for part in split(separator: "/") where part != "." {
      if part == ".." { _ = parts.popLast() } else { parts.append(part) }
    }
    return "/" + parts.joined(separator: "/")
  }

  /// Whether two paths are equal once normalized; libvirt cannot resolve symbolic links for us.
  package func isSamePath(as other: String) -> Bool {
    self == other || normalizedPath == other.normalizedPath
  }
}
