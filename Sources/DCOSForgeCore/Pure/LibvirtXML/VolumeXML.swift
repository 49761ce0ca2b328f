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

  /// Returns the XML of a sparse volume. Any volume may contain secrets, so only its owner may read
  /// it. When a domain starts, libvirt makes QEMU's user the owner, also of the backing files.
  package static func render(_ volume: VolumeDefinition, backing: Backing?) -> String {
    XMLElement(
      "volume", ["type": "file"],
      [
        XMLElement("name", text: volume.name),
        XMLElement("capacity", ["unit": "bytes"], text: String(volume.capacity.bytes)),
        XMLElement("allocation", ["unit": "bytes"], text: "0"),
        XMLElement(
          "target", [:],
          [
            XMLElement("format", ["type": volume.format.rawValue]),
            XMLElement("permissions", [:], [XMLElement("mode", text: "0600")]),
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
    let mode = root?.first("target")?.first("permissions")?.first("mode")
    record.isWorldReadable = (mode.flatMap { Int($0.text, radix: 8) } ?? 0) & 0o004 != 0
    return record
  }

  package static func format(in xml: String) -> String? {
    XMLTree(xml, root: "volume")?.first("target")?.first("format")?["type"]
  }
}
