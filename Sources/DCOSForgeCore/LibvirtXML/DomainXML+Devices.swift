import ForgeModel

/// The devices of domains that libvirt dumped.
extension DomainXML {
  /// Where a disk's content is.
  package enum DiskSource: Hashable, Sendable {
    case path(String)
    case volume(String, pool: String)
  }

  /// The sources of all disks, with the backing files that the XML lists.
  package static func diskSources(in xml: String) -> [DiskSource] {
    disks(of: XMLTree(xml, root: "domain")).flatMap { disk in
      sequence(first: disk) { $0.first("backingStore") }.compactMap(source)
    }
  }

  /// The devices that dcosforge did not attach.
  package static func extraDevices(in xml: String) -> [String] {
    extraDevices(of: XMLTree(xml, root: "domain"))
  }

  static func disks(of domain: XMLTree?) -> [XMLTree] {
    domain?.first("devices")?.elements("disk") ?? []
  }

  private static func source(of disk: XMLTree) -> DiskSource? {
    guard let source = disk.first("source") else { return nil }
    if let pool = source["pool"], let volume = source["volume"] {
      return .volume(volume, pool: pool)
    }
    return (source["file"] ?? source["dev"] ?? source["name"]).map(DiskSource.path)
  }

  static func path(of disk: XMLTree) -> String? {
    switch source(of: disk) {
    case .path(let path): path
    case .volume(let name, let pool): "\(pool)/\(name)"
    case nil: nil
    }
  }

  /// A node's own disks are vda, its seed, and data disks whose names begin as that of vda.
  static func extraDevices(of domain: XMLTree?) -> [String] {
    let all = disks(of: domain)
    let system = all.first { $0.first("target")?["dev"] == "vda" }.flatMap(path)
    let stem = system?.fileName.prefix { $0 != "." } ?? "/"
    let attached = all.compactMap { disk -> String? in
      guard let path = path(of: disk), path != system, !path.hasSuffix("-seed.iso") else {
        return nil
      }
      return path.fileName.hasPrefix(stem) && path.contains(".data-") ? nil : path
    }
    let devices = domain?.first("devices")
    let interfaces = (devices?.elements("interface") ?? []).dropFirst().map {
      "interface \($0.first("mac")?["address"] ?? "")"
    }
    let others = ["hostdev", "filesystem"].flatMap { kind in
      (devices?.elements(kind) ?? []).indices.map { "\(kind) \($0 + 1)" }
    }
    return attached + interfaces + others
  }
}
