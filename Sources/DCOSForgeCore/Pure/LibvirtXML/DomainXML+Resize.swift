package import ForgeModel
import FoundationXML

extension DomainXML {
  /// Removes `migratable="off"` from a domain's XML, or returns nil if the attribute is not
  /// present. dcosforge up to 0.1.0 set it, which exposes the invariant TSC to the guest and so
  /// blocks saving and migration.
  package static func migratable(_ xml: String) -> String? {
    guard let tree = XMLTree(xml, root: "domain"), tree.first("cpu")?["migratable"] == "off" else {
      return nil
    }
    let domain = tree.element
    domain.child("cpu")?.removeAttribute(forName: "migratable")
    return domain.rendered
  }

  /// Applies only the metadata and `parts` of `wanted` to a domain's XML. `data` has the paths of
  /// the data volumes. Returns nil if the XML is invalid, has no free device name for a new disk,
  /// or has NUMA cells that would have to change.
  package static func resized(
    _ xml: String, to wanted: DomainDefinition, parts: Set<MachinePart>, data: [String]
  ) -> String? {
    guard let tree = XMLTree(xml, root: "domain") else { return nil }
    // Give up if there are NUMA cells, because libvirt then takes the memory and vCPUs from them.
    guard tree.first("cpu")?.first("numa") == nil || parts.isDisjoint(with: [.memory, .vcpus])
    else {
      return nil
    }
    let domain = tree.element
    if parts.contains(.memory) {
      let memory = XMLElement("memory", ["unit": "b"], text: String(wanted.size.memory.bytes))
      domain.replace(["memory", "currentMemory"], with: [memory])
    }
    if parts.contains(.vcpus), let vcpu = domain.child("vcpu") {
      vcpu.removeAttribute(forName: "current")
      domain.child("cpu")?.child("topology")?.detach()
      vcpu.stringValue = String(wanted.size.vcpus)
    }
    if parts.contains(.boot), let system = domain.child("os") {
      let new = operatingSystem(wanted.directBoot).childElements.filter { $0.name != "type" }
      new.forEach { $0.detach() }
      system.replace(["kernel", "initrd", "cmdline", "boot", "bios"], with: new)
      // GRUB in some cloud images does not boot without a video device.
      if wanted.directBoot == nil, let devices = domain.child("devices"),
        devices.child("video") == nil
      {
        devices.addChild(XMLElement("video", [:], [XMLElement("model", ["type": "vga"])]))
      }
    }

    let disks = disks(of: tree)
    var current = DomainRecord(
      name: wanted.name, uuid: wanted.uuid, state: .shutoff, metadata: wanted.metadata)
    current.disks = diskRecords(of: tree)
    let taken = Set(disks.compactMap { $0.first("target")?["dev"] })
    var targets = dataTargets.filter { !taken.contains($0) }[...]
    for (volume, path) in zip(wanted.dataVolumes, data) where current.dataDisk(volume.serial) == nil
    {
      guard let target = targets.popFirst() else { return nil }
      domain.child("devices")?.addChild(dataDisk(volume, at: path, target: target))
    }

    guard let metadataElement = domain.child("metadata"),
      let old = tree.first("metadata")?.element(in: namespace)
    else { return nil }
    metadataElement.replace([old.name], with: [DomainXML.metadataElement(wanted.metadata)])
    return domain.rendered
  }
}

extension XMLElement {
  fileprivate var childElements: [XMLElement] { children?.compactMap { $0 as? XMLElement } ?? [] }

  fileprivate func child(_ name: String) -> XMLElement? { childElements.first { $0.name == name } }

  fileprivate func replace(_ names: Set<String>, with new: [XMLElement]) {
    for child in childElements where names.contains(child.name ?? "") { child.detach() }
    for child in new { addChild(child) }
  }
}
