import ForgeModel
import FoundationXML

extension DomainXML {
  static func disks(of domain: XMLTree?) -> [XMLTree] {
    domain?.first("devices")?.elements("disk") ?? []
  }

  /// Returns the disk's source path, or `POOL/NAME` if the source is a storage volume.
  static func path(of disk: XMLTree) -> String? {
    guard let source = disk.first("source") else { return nil }
    if let pool = source["pool"], let volume = source["volume"] { return "\(pool)/\(volume)" }
    return source["file"] ?? source["dev"] ?? source["name"]
  }

  static func diskRecords(of domain: XMLTree?) -> [DomainRecord.Disk] {
    disks(of: domain).compactMap { element in
      guard let top = path(of: element) else { return nil }
      var disk = DomainRecord.Disk(
        top, target: element.first("target")?["dev"] ?? "", serial: element.first("serial")?.text)
      disk.backing = sequence(first: element) { $0.first("backingStore") }.dropFirst().compactMap(
        path)
      disk.isReadOnly = element.first("readonly") != nil
      return disk
    }
  }

  /// Returns two XML updates that reattach a running VM's network interface. The first moves it to
  /// `network`, and the second moves it back to the source in the persistent definition.
  package static func interfaceUpdates(live: String, defined: String, via network: String)
    -> (away: String, back: String)?
  {
    func interface(_ xml: String) -> XMLTree? {
      XMLTree(xml, root: "domain")?.first("devices")?.first("interface")
    }
    guard let current = interface(live), let type = interface(defined)?["type"],
      let source = interface(defined)?.first("source")?[type]
    else { return nil }
    func update(type: String, source: String) -> String {
      current.rendered
        .replacing(/<interface type="\w+"/, with: #"<interface type="\#(type)""#)
        .replacing(
          /<source [^>]*(?:\/>|><\/source>)/, with: XMLElement("source", [type: source]).rendered)
    }
    return (update(type: "network", source: network), update(type: type, source: source))
  }

  /// Reads the disks and interfaces into `record`, and lists the devices that dcosforge did not
  /// add. Its own disks are vda, the seed image, and the data disks in the domain's metadata.
  static func readDevices(of domain: XMLTree?, into record: inout DomainRecord) {
    let devices = domain?.first("devices")
    record.disks = diskRecords(of: domain)
    record.interfaces = (devices?.elements("interface") ?? []).map { element in
      let source = element.first("source")
      var interface = DomainRecord.Interface(
        mac: element.first("mac")?["address"]?.lowercased() ?? "",
        sources: Set(["network", "bridge", "dev"].compactMap { source?[$0] }))
      interface.portID = source?["portid"]
      interface.bridge = source?["bridge"]
      interface.tap = element.first("target")?["dev"]
      return interface
    }
    let data = (record.metadata?.dataDisks ?? []).compactMap { record.dataDisk($0.serial)?.target }
    let attached = record.disks.filter {
      $0.target != "vda" && !$0.path.hasSuffix("-seed.iso") && !data.contains($0.target)
    }
    let others = ["hostdev", "filesystem"].flatMap { kind in
      (devices?.elements(kind) ?? []).indices.map { "\(kind) \($0 + 1)" }
    }
    let interfaces = record.interfaces.dropFirst().map { "interface \($0.mac)" }
    record.extraDevices = attached.map(\.path) + interfaces + others
  }
}
