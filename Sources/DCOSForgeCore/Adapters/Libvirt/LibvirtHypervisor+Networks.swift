import ForgeLibvirtXML
package import ForgeModel
import ForgePrograms

extension LibvirtHypervisor {
  package func networks() async throws(ForgeError) -> [NetworkRecord] {
    var records = try await perform("list the networks", on: uri) { connection in
      try connection.networks { [kernel = self.kernel] (network) throws(LibvirtError) in
        let content = NetworkXML.read(try network.xml())
        var record = NetworkRecord(
          name: network.name, uuid: try network.uuid(), isActive: try network.isActive(),
          cidr: content?.cidr, hosts: content?.hosts ?? [])
        record.otherRanges = content?.otherRanges ?? []
        record.localBridge = record.isActive ? content?.bridge.flatMap { kernel?.bridge($0) } : nil
        return record
      }.sorted { $0.name < $1.name }
    }
    for (index, record) in records.enumerated() where record.localBridge != nil {
      let routes = await PolicyRoute.lookUp(record.hosts.map(\.address))
      records[index].localBridge?.policyRoutes = routes
    }
    return records
  }

  package func ensureNetwork(_ definition: NetworkDefinition) async throws(ForgeError) {
    try await perform("define the network", on: "network \(definition.name)") { connection in
      try Self.checkAddressingUnchanged(definition, connection)
      let network = try connection.defineNetwork(NetworkXML.render(definition))
      try network.setAutostart()
      if try network.isActive() {
        try Self.updateHosts(of: network, definition)
      } else {
        try network.start()
      }
    }
  }

  package func removeNetwork(uuid: String) async throws(ForgeError) {
    try await perform("remove the network", on: "network \(uuid)") { connection in
      guard let network = try connection.network(uuid: uuid) else { return }
      try network.stop()
      try network.undefine()
    }
  }

  // Throws if the definition would change the subnet, gateway or mode of a running network, because
  // that would disconnect the guests.
  private static func checkAddressingUnchanged(
    _ definition: NetworkDefinition, _ connection: borrowing ConnectHandle
  ) throws {
    guard let network = try connection.network(uuid: definition.uuid), try network.isActive(),
      let running = NetworkXML.read(try network.xml())
    else { return }
    if running.mode != definition.mode || running.gateway != definition.gateway
      || running.cidr != definition.cidr
    {
      throw ForgeError(
        .hypervisor, "the active network has a different subnet, gateway or mode",
        on: "network \(definition.name)",
        observed: "\(running.mode?.rawValue ?? "unknown mode") "
          + "\(running.cidr?.description ?? "no subnet"), gateway "
          + (running.gateway?.description ?? "none"),
        note: "these cannot be changed while VMs are running; destroy the cluster first")
    }
  }

  // Updates the static DHCP and DNS entries of a running network to match the definition, without a
  // restart.
  private static func updateHosts(
    of network: borrowing NetworkHandle, _ definition: NetworkDefinition
  ) throws(LibvirtError) {
    let live = NetworkXML.read(try network.xml()) ?? NetworkXML.Content()
    for host in live.hosts where !definition.hosts.contains(host) {
      try network.delete(NetworkXML.dhcpHost(host), from: .dhcpHost)
    }
    for host in definition.hosts where !live.hosts.contains(host) {
      try network.add(NetworkXML.dhcpHost(host), to: .dhcpHost)
    }
    let names = definition.hosts.map { NetworkXML.DNSEntry($0, domain: definition.domain) }
    let probe = NetworkXML.DNSEntry(address: "\(definition.gateway)", name: "dcosforge-refresh")
    for entry in live.dns where !names.contains(entry) && entry != probe {
      try network.delete(entry.element.rendered, from: .dnsHost)
    }
    for entry in names where !live.dns.contains(entry) {
      try network.add(entry.element.rendered, to: .dnsHost)
    }
    // Add and delete a dummy DNS entry, so that libvirt starts a dnsmasq that has died
    // (`networkRefreshDhcpDaemon`). Updating a DHCP entry instead would also affect the firewall.
    // A concurrent or interrupted call may already have added or deleted the probe.
    do { try network.add(probe.element.rendered, to: .dnsHost) } catch  where error.isWrongState {}
    do { try network.delete(probe.element.rendered, from: .dnsHost) } catch
      where error.isWrongState
    {}
  }
}
