import ForgeLibvirtXML
package import ForgeModel

/// The detection and repair of tap devices that have been detached from their bridge.
extension LibvirtHypervisor {
  /// Sets `isDetached` on each running VM whose tap device has left its bridge. On a remote
  /// hypervisor, the sign is that libvirt does not list the VM's network port.
  func markDetached(among vms: inout [DomainRecord], _ connection: borrowing ConnectHandle)
    throws(LibvirtError)
  {
    var remote: [(index: Int, portID: String)] = []
    for (index, vm) in vms.enumerated() where vm.metadata != nil && vm.state.isOn {
      guard let interface = vm.interfaces.first else { continue }
      if interface.bridge == NetworkXML.temporaryNetworkName(domain: vm.uuid) {
        vms[index].isDetached = true
        vms[index].interfaces[0].bridge = nil
      } else if let tap = kernel?.tapDevice(of: interface) {
        vms[index].tapDevice = tap
        vms[index].isDetached = !tap.isAttached
      } else if let portID = interface.portID {
        remote.append((index, portID))
      }
    }
    guard !remote.isEmpty else { return }
    let ports: Set<String>
    do throws(LibvirtError) {
      ports = Set(
        try connection.networks { (network) throws(LibvirtError) in try network.portIDs() }.joined()
      )
    } catch {
      if error.isLostConnection { throw error }
      return
    }
    for (index, portID) in remote where !ports.contains(portID) { vms[index].isDetached = true }
  }

  /// Reattaches a running domain to its bridge by way of a transient network, because libvirt
  /// reattaches a tap device only if the bridge's name changes (`qemuDomainChangeNet`).
  package func reattach(uuid: String) async throws(ForgeError) {
    let subject = "domain \(uuid)"
    try await perform("attach the domain to its bridge", on: subject) { connection in
      guard let domain = try connection.domain(uuid: uuid),
        let updates = DomainXML.interfaceUpdates(
          live: try domain.xml(live: true), defined: try domain.xml(),
          via: NetworkXML.temporaryNetworkName(domain: uuid))
      else { throw Self.absent(subject) }
      try connection.network(uuid: uuid)?.stop()
      let detour = try connection.createNetwork(NetworkXML.detour(domain: uuid))
      let result = Result { try domain.updateDevice(updates.away, live: true) }
      try detour.stop()
      try result.get()
      try domain.updateDevice(updates.back, live: true)
    }
  }
}
