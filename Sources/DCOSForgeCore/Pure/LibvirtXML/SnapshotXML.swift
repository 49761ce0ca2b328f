package import ForgeModel
import FoundationXML

/// The XML of snapshots (`https://libvirt.org/formatsnapshot.html`).
package enum SnapshotXML {
  /// Returns the XML of an internal snapshot of all writable disks.
  package static func render(_ name: String) -> String {
    XMLElement("domainsnapshot", [:], [XMLElement("name", text: name)]).rendered
  }

  /// Returns the creation time in seconds since 1970, or 0 if the XML has no valid one.
  package static func made(in xml: String) -> Int64 {
    let time = XMLTree(xml, root: "domainsnapshot")?.first("creationTime")?.text
    return time.flatMap { Int64($0) }.flatMap { times.contains($0) ? $0 : nil } ?? 0
  }

  package static func disks(in xml: String) -> [String] {
    DomainXML.disks(of: XMLTree(xml, root: "domainsnapshot")?.first("domain"))
      .compactMap(DomainXML.path)
  }

  package static func metadata(in xml: String) -> VMMetadata? {
    XMLTree(xml, root: "domainsnapshot")?.first("domain")?.first("metadata")?
      .first(localName: "node").flatMap(DomainXML.metadata(of:))
  }

  /// The valid timestamps, in seconds since 1970, up to the year 9999.
  static let times: ClosedRange<Int64> = 0...253_402_300_799
}
