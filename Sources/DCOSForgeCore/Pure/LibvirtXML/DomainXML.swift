package import ForgeModel
import FoundationXML

/// The XML of libvirt domains (`https://libvirt.org/formatdomain.html`).
package enum DomainXML {
  package static let namespace = VMMetadata.namespace
  package static let prefix = "dcosforge"

  /// The paths of a domain's volumes on the hypervisor host. Disks are attached as files, because
  /// libvirt's AppArmor helper does not resolve pool volumes and QEMU would be denied access.
  package struct Paths: Hashable, Sendable {
    var disk: String
    var seed: String
    var console: String?
    /// The paths of the data disks, in the order of ``DomainDefinition/dataVolumes``.
    var data: [String]

    package init(disk: String, seed: String, console: String? = nil, data: [String] = []) {
      self.data = data
      self.disk = disk
      self.seed = seed
      self.console = console
    }
  }

  /// Returns the XML of a minimal q35 machine without USB or a memory balloon.
  package static func render(_ domain: DomainDefinition, paths: Paths) -> String {
    XMLElement(
      "domain", ["type": domain.usesKVM ? "kvm" : "qemu"],
      [
        XMLElement("name", text: domain.name),
        XMLElement("uuid", text: domain.uuid),
        XMLElement("metadata", [:], [metadataElement(domain.metadata)]),
        XMLElement("memory", ["unit": "b"], text: String(domain.size.memory.bytes)),
        XMLElement("vcpu", text: String(domain.size.vcpus)),
        operatingSystem(domain.directBoot),
        XMLElement("features", [:], [XMLElement("acpi"), XMLElement("apic")]),
        processor(usesKVM: domain.usesKVM),
        clock(usesKVM: domain.usesKVM),
        XMLElement("on_poweroff", text: "destroy"),
        XMLElement("on_reboot", text: "restart"),
        XMLElement("on_crash", text: "destroy"),
        devices(domain, paths),
      ]
    ).rendered
  }

  static func operatingSystem(_ boot: DomainDefinition.DirectBoot?) -> XMLElement {
    let type = XMLElement("type", ["arch": "x86_64", "machine": "q35"], text: "hvm")
    guard let boot else {
      // Send BIOS output to the serial port, so that "No bootable device" appears in the console
      // log.
      let bios = XMLElement("bios", ["useserial": "yes"])
      return XMLElement("os", [:], [type, XMLElement("boot", ["dev": "hd"]), bios])
    }
    return XMLElement(
      "os", [:],
      [
        type, XMLElement("kernel", text: boot.kernel),
        boot.initrd.map { XMLElement("initrd", text: $0) },
        XMLElement("cmdline", text: boot.arguments),
      ])
  }

  // In emulation, hide the fast string features (erms, fsrm). A guest that sees them copies and
  // clears memory bytewise, and QEMU emulates each byte separately, so programs take a quarter
  // longer to start.
  private static func processor(usesKVM: Bool) -> XMLElement {
    guard !usesKVM else {
      return XMLElement("cpu", ["mode": "host-passthrough"])
    }
    return XMLElement(
      "cpu", ["mode": "maximum"],
      ["erms", "fsrm"].map { XMLElement("feature", ["policy": "disable", "name": $0]) })
  }

  // These timers keep the guest's clock accurate under KVM. QEMU's emulation supports none of them.
  private static func clock(usesKVM: Bool) -> XMLElement {
    let timers =
      usesKVM
      ? [
        XMLElement("timer", ["name": "rtc", "tickpolicy": "catchup"]),
        XMLElement("timer", ["name": "pit", "tickpolicy": "delay"]),
        XMLElement("timer", ["name": "hpet", "present": "no"]),
      ] : []
    return XMLElement("clock", ["offset": "utc"], timers)
  }

  private static func devices(_ domain: DomainDefinition, _ paths: Paths) -> XMLElement {
    let data = zip(zip(domain.dataVolumes, paths.data), dataTargets).map { own, target in
      dataDisk(own.0, at: own.1, target: target)
    }
    let disks: [XMLElement?] =
      [
        disk(paths.disk, format: .qcow2, target: "vda", isReadOnly: false),
        disk(paths.seed, format: .raw, target: "vdb", isReadOnly: true),
      ] + data
    return XMLElement(
      "devices", [:],
      disks + [
        XMLElement("controller", ["type": "usb", "model": "none"]),
        interface(domain),
        serial(log: domain.logsConsole ? paths.console : nil),
        // GRUB in some cloud images does not boot without a video device (LINBIT/virter issue 4).
        domain.directBoot == nil
          ? XMLElement("video", [:], [XMLElement("model", ["type": "vga"])]) : nil,
        XMLElement(
          "rng", ["model": "virtio"],
          [XMLElement("backend", ["model": "random"], text: "/dev/urandom")]),
        XMLElement("memballoon", ["model": "none"]),
      ])
  }

  static let dataTargets = "cdefghijklmnopqrstuvwxyz".map { "vd\($0)" }

  static func dataDisk(
    _ volume: DomainDefinition.DataVolume, at path: String, target: String
  ) -> XMLElement {
    let element = disk(path, format: .qcow2, target: target, isReadOnly: false)
    element.addChild(XMLElement("serial", text: volume.serial))
    return element
  }

  private static func disk(
    _ path: String, format: VolumeDefinition.Format, target: String, isReadOnly: Bool
  ) -> XMLElement {
    let driver = XMLElement("driver", ["name": "qemu", "type": format.rawValue])
    return XMLElement(
      "disk", ["type": "file", "device": "disk"],
      [
        driver, XMLElement("source", ["file": path]),
        XMLElement("target", ["dev": target, "bus": "virtio"]),
        isReadOnly ? XMLElement("readonly") : nil,
      ])
  }

  private static func interface(_ domain: DomainDefinition) -> XMLElement {
    let (type, source) =
      switch domain.attachment {
      case .network(let name): ("network", XMLElement("source", ["network": name]))
      case .bridge(let name): ("bridge", XMLElement("source", ["bridge": name]))
      }
    return XMLElement(
      "interface", ["type": type],
      [
        XMLElement("mac", ["address": domain.mac.description]), source,
        XMLElement("model", ["type": "virtio"]),
        // Disable the boot ROM, because no node boots from the network and the firmware would
        // initialize iPXE at each start.
        XMLElement("rom", ["enabled": "no"]),
      ])
  }

  private static func serial(log: String?) -> XMLElement {
    XMLElement(
      "serial", ["type": "pty"],
      [
        log.map { XMLElement("log", ["file": $0, "append": "on"]) },
        XMLElement("target", ["port": "0"]),
      ])
  }

  /// The namespace of the metadata element that records a shutdown request for a running guest.
  package static let shutdownNamespace = "urn:dcosforge:shutdown:1"

  /// Returns the element for a shutdown request at `time`, in seconds since 1970.
  package static func shutdown(at time: Int64) -> String {
    XMLElement("shutdown", ["requested": String(time)]).rendered
  }

  package static func read(_ xml: String, into record: inout DomainRecord) {
    let root = XMLTree(xml, root: "domain")
    readDevices(of: root, into: &record)
    record.isLinkDown = disconnectedInterface(of: root) != nil
    record.shutdownRequested = root?.first("metadata")?.first(localName: "shutdown")?
      .number("requested", in: 0...Int64(UInt32.max))
  }

  /// Returns the XML that brings the node's link up, or nil if the link is not down.
  package static func reconnectedInterface(in xml: String) -> String? {
    disconnectedInterface(of: XMLTree(xml, root: "domain"))?.rendered
      .replacing(#"<link state="down""#, with: #"<link state="up""#)
  }

  /// Returns the first interface if its link is down. Any others were added by an operator.
  private static func disconnectedInterface(of root: XMLTree?) -> XMLTree? {
    let interface = root?.first("devices")?.first("interface")
    return interface?.first("link")?["state"] == "down" ? interface : nil
  }

  package static func consoleFile(in xml: String) -> String? {
    let devices = XMLTree(xml, root: "domain")?.first("devices")
    return devices?.elements("serial").lazy.compactMap { $0.first("log")?["file"] }.first
  }
}
