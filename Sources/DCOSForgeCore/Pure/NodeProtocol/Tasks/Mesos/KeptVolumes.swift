import ForgeSupport
import FoundationEssentials

/// The persistent volumes on an agent's kept disks, as a file in the storage pool records them. As
/// long as that file exists, the disks are compared with the masters' data before they return.
package struct KeptVolumes: Codable, Hashable, Sendable {
  /// The IDs, or nil if they are unknown.
  package var ids: Set<String>?

  package init(ids: Set<String>?) { self.ids = ids }

  /// Reads the file. The volumes are unknown if it is damaged.
  package init(file: [UInt8]?) {
    let read = ReportText.decodeLarge(Self.self, from: file)
    ids = read?.ids.map { Set($0.map { $0.shortened(to: 255).escaped }) }
  }

  package var file: [UInt8] {
    Array((try? JSONEncoder().encode(ids.map { ["ids": $0.sorted()] } ?? [:])) ?? Data())
  }
}
