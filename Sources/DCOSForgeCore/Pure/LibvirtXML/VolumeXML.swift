package import ForgeModel
import FoundationXML

/// The XML of volumes (`https://libvirt.org/formatstorage.html`).
package enum VolumeXML {
  package struct Backing: Hashable, Sendable {
    var path: String
    var format: String

    package init(path: String, format: String) {
      self.path = path
      self.format = format
    }
  }

  /// Returns the XML of a sparse volume. Base images are world-readable, because QEMU's user reads
  /// them as backing files. Nodes' disks and seed images contain secrets, so only their owner may
  /// read them; libvirt changes that owner when a domain starts.
  package static func render(_ volume: VolumeDefinition, backing: Backing?) -> String {
    let isBaseImage = volume.format == .qcow2 && backing == nil && !volume.isPrivate
    return XMLElement(
      "volume", ["type": "file"],
      [
        XMLElement("name", text: volume.name),
        XMLElement("capacity", ["unit": "bytes"], text: String(volume.capacity.bytes)),
        XMLElement("allocation", ["unit": "bytes"], text: "0"),
        XMLElement(
          "target", [:],
          [
            XMLElement("format", ["type": volume.format.rawValue]),
            XMLElement(
              "permissions", [:], [XMLElement("mode", text: isBaseImage ? "0644" : "0600")]),
            volume.format == .qcow2 ? XMLElement("compat", text: "1.1") : nil,
          ]),
        backing.map {
          XMLElement(
            "backingStore", [:],
            [
              XMLElement("path", text: $0.path),
              XMLElement("format", ["type": $0.format]),
            ])
        },
      ]
    ).rendered
  }

  package static func record(_ name: String, in xml: String) -> VolumeRecord {
    let root = XMLTree(xml, root: "volume")
    func size(_ element: String) -> ByteCount {
      let bytes = root?.first(element).flatMap { Int64($0.text) } ?? 0
      return ByteCount(bytes: (0...1 << 50).contains(bytes) ? bytes : 0)
    }
    let time = root?.first("target")?.first("timestamps")?.first("mtime")
      .flatMap { Int64($0.text.prefix { $0 != "." }) }
    var record = VolumeRecord(
      name: name, capacity: size("capacity"), allocation: size("allocation"),
      modified: time.flatMap { SnapshotXML.times.contains($0) ? $0 : nil })
    record.backing = root?.first("backingStore")?.first("path")?.text
    return record
  }

  package static func format(in xml: String) -> String? {
    XMLTree(xml, root: "volume")?.first("target")?.first("format")?["type"]
  }
}
