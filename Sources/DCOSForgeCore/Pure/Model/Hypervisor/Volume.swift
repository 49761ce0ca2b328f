import SystemPackage

package struct VolumeID: Hashable, Sendable {
  package var name: String
  package var pool: String
  /// The hypervisor's name in the cluster file.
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
  /// The virtual size.
  package var capacity: ByteCount
  package var allocation: ByteCount
  /// The time of the last write in seconds since 1970, if libvirt reports it.
  package var modified: Int64?
  package var backing: String?
  package var isWorldReadable = false

  package init(name: String, capacity: ByteCount, allocation: ByteCount, modified: Int64?) {
    self.name = name
    self.capacity = capacity
    self.allocation = allocation
    self.modified = modified
  }
}

extension String {
  package var fileName: String { split(separator: "/").last.map(String.init) ?? self }

  /// An absolute path without `.`, `..` and redundant slashes. Any other string is unchanged.
  package var normalizedPath: String {
    hasPrefix("/") ? FilePath(self).lexicallyNormalized().string : self
  }

  /// Returns whether the normalized paths are equal. libvirt cannot resolve symbolic links.
  package func isSamePath(as other: String) -> Bool {
    self == other || normalizedPath == other.normalizedPath
  }
}
