package import ForgeModel
import FoundationXML

/// Renders and parses the XML of a lease, which is the cluster's lock in the form of a minimal
/// domain whose metadata names the holder.
package enum LeaseXML {
  package static let namespace = "urn:dcosforge:lease:1"
  package static let prefix = "dcosforge"

  /// A combination of domain type, OS type and architecture that a hypervisor accepts. An example
  /// is `qemu`, `hvm` and `x86_64`.
  package struct Machine: Hashable, Sendable {
    var type: String
    var system: String
    var architecture: String

    /// Chooses a guest type from libvirt's capabilities XML, or returns nil if the XML lists none.
    /// The host's own architecture is preferred, and emulation is preferred to KVM. See
    /// `https://libvirt.org/formatcaps.html`.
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

  /// Returns the lease's metadata element without a namespace, which libvirt takes as a separate
  /// argument.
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

  /// Valid timestamps are milliseconds since 1970-01-01 00:00 UTC, up to the year 9999.
  private static let milliseconds: ClosedRange<Int64> = 0...253_402_300_799_999

  /// Parses a domain's metadata element, and returns nil if the element is not a valid lease.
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
