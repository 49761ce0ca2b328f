import ForgeModel

/// The devices of domains that libvirt dumped.
extension DomainXML {
  static func disks(of domain: XMLTree?) -> [XMLTree] {
    domain?.first("devices")?.elements("disk") ?? []
  }

  /// A volume's path is given as `POOL/NAME`.
  static func path(of disk: XMLTree) -> String? {
    guard let source = disk.first("source") else { return nil }
    if let pool = source["pool"], let volume = source["volume"] { return "\(pool)/\(volume)" }
    return source["file"] ?? source["dev"] ?? source["name"]
  }

  /// The disks that have a medium, with the backing files that the XML lists.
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

  /// A node's own disks are vda, its seed, and the data disks that its mark lists.
  static func readDevices(of domain: XMLTree?, into record: inout DomainRecord) {
    let devices = domain?.first("devices")
    record.disks = diskRecords(of: domain)
    record.interfaces = (devices?.elements("interface") ?? []).map { interface in
      DomainRecord.Interface(
        mac: interface.first("mac")?["address"]?.lowercased() ?? "",
        sources: Set(["network", "bridge", "dev"].compactMap { interface.first("source")?[$0] }))
    }
    let data = (record.mark?.dataDisks ?? []).compactMap { record.dataDisk($0.serial)?.target }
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
