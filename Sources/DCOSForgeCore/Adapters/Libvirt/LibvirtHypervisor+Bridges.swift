import ForgeLibvirtXML
package import ForgeModel

/// Running domains whose tap device has left its bridge.
extension LibvirtHypervisor {
  /// Asks the kernel of a local host.
  ///
  /// Of a remote one, libvirt shows that the port is gone.
  func markDetached(among vms: inout [DomainRecord], _ connection: borrowing ConnectHandle) {
    var remote: [(index: Int, portID: String)] = []
    for (index, vm) in vms.enumerated() where vm.metadata != nil && vm.state.isOn {
      guard let interface = vm.interfaces.first else { continue }
      if interface.bridge == NetworkXML.detourName(domain: vm.uuid) {
        vms[index].isDetached = true
        vms[index].interfaces[0].bridge = nil
      } else if let tap = kernel?.tapDevice(of: interface) {
        vms[index].tapDevice = tap
        vms[index].isDetached = !tap.isAttached
      } else if let portID = interface.portID {
        remote.append((index, portID))
      }
    }
    guard !remote.isEmpty,
      let lists = try? connection.networks({ (network) throws(LibvirtFault) in
        try network.portIDs()
      })
    else { return }
    let ports = Set(lists.joined())
    for (index, portID) in remote where !ports.contains(portID) { vms[index].isDetached = true }
  }

  /// libvirt attaches a tap device only to a bridge of another name than before
  /// (`qemuDomainChangeNet`), so the domain takes a detour over a transient network.
  package func reattach(uuid: String) async throws(ForgeError) {
    let subject = "domain \(uuid)"
    try await perform("attach the domain to its bridge", on: subject) { connection in
      guard let domain = try connection.domain(uuid: uuid),
        let updates = DomainXML.interfaceUpdates(
          live: try domain.xml(live: true), defined: try domain.xml(),
          via: NetworkXML.detourName(domain: uuid))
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
