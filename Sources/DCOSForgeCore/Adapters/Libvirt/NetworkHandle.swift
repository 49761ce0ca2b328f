import CLibvirt

/// An owned reference to a libvirt network (`virNetworkPtr`).
@safe
struct NetworkHandle: ~Copyable {
  private let pointer: OpaquePointer

  @unsafe
  init(owning pointer: OpaquePointer) { unsafe self.pointer = pointer }

  deinit { unsafe clv_network_free(pointer) }

  var name: String { unsafe String(cString: clv_network_name(pointer)) }

  func uuid() throws(LibvirtError) -> String {
    try unsafe uuidText { unsafe clv_network_uuid(pointer, $0, $1) }
  }

  /// Returns the live definition of a running network, or else the persistent one.
  func xml() throws(LibvirtError) -> String {
    try unsafe text { unsafe clv_network_xml(pointer, $0, $1) }
  }

  func isActive() throws(LibvirtError) -> Bool {
    try unsafe checked { unsafe clv_network_is_active(pointer, $0) } == 1
  }

  /// Returns the UUIDs of the network's ports. libvirt deletes all ports when the network stops.
  func portIDs() throws(LibvirtError) -> [String] {
    guard try isActive() else { return [] }
    var ids: [String] = []
    try unsafe withUnsafeMutablePointer(to: &ids) { (context) throws(LibvirtError) in
      let add: @convention(c) (UnsafeMutableRawPointer?, UnsafePointer<CChar>?) -> Void = {
        guard let list = unsafe $0?.assumingMemoryBound(to: [String].self), let uuid = unsafe $1
        else { return }
        unsafe list.pointee.append(String(cString: uuid))
      }
      _ = try unsafe checked { unsafe clv_network_ports(pointer, context, add, $0) }
    }
    return ids
  }

  func setAutostart() throws(LibvirtError) {
    try unsafe checked { unsafe clv_network_autostart(pointer, $0) }
  }

  func start() throws(LibvirtError) {
    do {
      try unsafe checked { unsafe clv_network_start(pointer, $0) }
    } catch {
      guard error.isWrongState, try isActive() else { throw error.during("start the network") }
    }
  }

  func stop() throws(LibvirtError) {
    do {
      try unsafe ignoringNotFound { unsafe clv_network_stop(pointer, $0) }
    } catch  where error.isWrongState {
    }
  }

  func undefine() throws(LibvirtError) {
    try unsafe ignoringNotFound { unsafe clv_network_undefine(pointer, $0) }
  }

  /// A section of a running network's definition that can change without a restart.
  enum Section {
    case dhcpHost
    case dnsHost

    fileprivate var number: virNetworkUpdateSection {
      switch self {
      case .dhcpHost: VIR_NETWORK_SECTION_IP_DHCP_HOST
      case .dnsHost: VIR_NETWORK_SECTION_DNS_HOST
      }
    }
  }

  func add(_ xml: String, to section: Section) throws(LibvirtError) {
    try unsafe checked {
      unsafe clv_network_update(
        pointer, VIR_NETWORK_UPDATE_COMMAND_ADD_LAST, section.number, xml, $0)
    }
  }

  func delete(_ xml: String, from section: Section) throws(LibvirtError) {
    try unsafe checked {
      unsafe clv_network_update(
        pointer, VIR_NETWORK_UPDATE_COMMAND_DELETE, section.number, xml, $0)
    }
  }
}
