import FoundationXML

/// The XML of snapshots (`https://libvirt.org/formatsnapshot.html`).
package enum SnapshotXML {
  /// A snapshot of all disks that can be written, inside these disks.
  package static func render(_ name: String) -> String {
    XMLElement("domainsnapshot", [:], [XMLElement("name", text: name)]).rendered
  }

  /// When a snapshot that libvirt dumped was made, in seconds since 1970-01-01 00:00 UTC; 0 when it
  /// does not say so.
  package static func made(in xml: String) -> Int64 {
    let time = XMLTree(xml, root: "domainsnapshot")?.first("creationTime")?.text
    return time.flatMap { Int64($0) }.flatMap { times.contains($0) ? $0 : nil } ?? 0
  }

  /// The paths of the disks that the domain of a snapshot had.
  package static func disks(in xml: String) -> [String] {
    DomainXML.disks(of: XMLTree(xml, root: "domainsnapshot")?.first("domain"))
      .compactMap(DomainXML.path)
  }

  /// Up to the year 9999.
  static let times: ClosedRange<Int64> = 0...253_402_300_799
}
