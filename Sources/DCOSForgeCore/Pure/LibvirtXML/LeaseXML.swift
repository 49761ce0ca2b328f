package import ForgeModel
import FoundationXML

/// The XML of a lease: a minimal domain whose metadata names the holder.
package enum LeaseXML {
  package static let namespace = "urn:dcosforge:lease:1"
  package static let prefix = "dcosforge"

  /// A guest type that a hypervisor accepts, such as `qemu`, `hvm` and `x86_64`.
  package struct Machine: Hashable, Sendable {
    var type: String
    var system: String
    var architecture: String

    /// Chooses a guest type from the capabilities (`https://libvirt.org/formatcaps.html`),
    /// preferring the host's own architecture, and emulation to KVM.
    package init?(_ capabilities: String) {
      let root = XMLTree(capabilities, root: "capabilities")
      let own = root?.first("host")?.first("cpu")?.first("arch")?.text
      let guests = root?.elements("guest") ?? []
      let guest = guests.first { $0.first("arch")?["name"] == own } ?? guests.first
      guard let system = guest?.first("os_type")?.text, let arch = guest?.first("arch"),
        let architecture = arch["name"]
      else { return nil }
      let types = arch.elements("domain").compactMap { $0["type"] }
      guard let type = ["qemu", "kvm"].first(where: types.contains) ?? types.first else {
        return nil
      }
      self.type = type
      self.system = system
      self.architecture = architecture
    }
  }

  package static func render(_ lease: Lease, on machine: Machine) -> String {
    let element = element(lease, name: "\(prefix):lease")
    element.add("xmlns:\(prefix)", namespace)
    return XMLElement(
      "domain", ["type": machine.type],
      [
        XMLElement("name", text: lease.domainName),
        XMLElement("uuid", text: lease.uuid),
        XMLElement("metadata", [:], [element]),
        XMLElement(
          "title", text: "dcosforge lock for \(lease.cluster): do not start, remove or rename"),
        XMLElement("memory", ["unit": "MiB"], text: "1"),
        XMLElement("vcpu", text: "1"),
        XMLElement(
          "os", [:], [XMLElement("type", ["arch": machine.architecture], text: machine.system)]),
      ]
    ).rendered
  }

  /// Returns the metadata element without its namespace, which libvirt takes separately.
  package static func metadata(_ lease: Lease) -> String { element(lease, name: "lease").rendered }

  private static func element(_ lease: Lease, name: String) -> XMLElement {
    XMLElement(
      name,
      [
        "cluster": lease.cluster, "user": lease.holder.user, "host": lease.holder.host,
        "pid": String(lease.holder.pid), "command": lease.holder.command,
        "since": String(lease.holder.since), "origin": lease.origin,
        "beat": String(lease.renewalCount),
        "renewed": String(lease.renewed),
      ])
  }

  /// The valid timestamps, in milliseconds since 1970, up to the year 9999.
  private static let milliseconds: ClosedRange<Int64> = 0...253_402_300_799_999

  package static func lease(in metadata: String, uuid: String) -> Lease? {
    guard let root = XMLTree(metadata), root.localName == "lease",
      let cluster = root["cluster"], let user = root["user"], let host = root["host"],
      let pid = root.number("pid", in: 1...Int32.max), let command = root["command"],
      let since = root.number("since", in: milliseconds), let origin = root["origin"],
      let renewalCount = root.number("beat", in: 0...1_000_000_000),
      let renewed = root.number("renewed", in: milliseconds)
    else { return nil }
    return Lease(
      cluster: cluster, uuid: uuid,
      holder: LockHolder(user: user, host: host, pid: pid, command: command, since: since),
      origin: origin, renewalCount: renewalCount, renewed: renewed)
  }
}
