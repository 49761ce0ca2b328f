import CLibvirt
import ForgeModel

/// An owned reference to a libvirt domain (`virDomainPtr`).
@safe
struct DomainHandle: ~Copyable {
  let pointer: OpaquePointer

  @unsafe
  init(owning pointer: OpaquePointer) { unsafe self.pointer = pointer }

  deinit { unsafe clv_domain_free(pointer) }

  var name: String { unsafe String(cString: clv_domain_name(pointer)) }

  func uuid() throws(LibvirtError) -> String {
    try unsafe uuidText { unsafe clv_domain_uuid(pointer, $0, $1) }
  }

  /// A domain's state. The host makes a domain `paused`; a guest that suspends itself is `asleep`.
  enum State {
    case running, paused, asleep, shutoff, crashed

    var reported: DomainRecord.State {
      switch self {
      case .running: .running
      case .paused, .asleep: .paused
      case .shutoff: .shutoff
      case .crashed: .crashed
      }
    }
  }

  func state() throws(LibvirtError) -> State {
    var reason: Int32 = 0
    let number = try unsafe checked { unsafe clv_domain_state(pointer, &reason, $0) }
    switch virDomainState(UInt32(bitPattern: number)) {
    case VIR_DOMAIN_PAUSED: return .paused
    case VIR_DOMAIN_PMSUSPENDED: return .asleep
    case VIR_DOMAIN_CRASHED: return .crashed
    case VIR_DOMAIN_SHUTOFF:
      return reason == Int32(bitPattern: VIR_DOMAIN_SHUTOFF_CRASHED.rawValue) ? .crashed : .shutoff
    // The remaining states are running, blocked, shutting down and "no state".
    default: return .running
    }
  }

  /// The maximum memory, or zero if libvirt does not report it.
  var memory: ByteCount {
    let kibibytes = unsafe clv_domain_memory(pointer)
    return ByteCount(bytes: min(Int64(clamping: kibibytes), .max / 1024) * 1024)
  }

  func xml(live: Bool = false) throws(LibvirtError) -> String {
    let flags = live ? 0 : VIR_DOMAIN_XML_INACTIVE.rawValue
    return try unsafe text { unsafe clv_domain_xml(pointer, flags, $0, $1) }
  }

  /// Returns the persistent definition with its passwords, so that a redefinition keeps them.
  func xmlWithSecrets() throws(LibvirtError) -> String {
    let flags = VIR_DOMAIN_XML_INACTIVE.rawValue | VIR_DOMAIN_XML_SECURE.rawValue
    return try unsafe text { unsafe clv_domain_xml(pointer, flags, $0, $1) }
  }

  func setAutostart(_ isOn: Bool) throws(LibvirtError) {
    try unsafe checked { unsafe clv_domain_autostart(pointer, isOn ? 1 : 0, $0) }
  }

  /// Replaces a device in the persistent definition, or with `live` in the current one.
  func updateDevice(_ xml: String, live: Bool) throws(LibvirtError) {
    let flags = (live ? VIR_DOMAIN_AFFECT_CURRENT : VIR_DOMAIN_AFFECT_CONFIG).rawValue
    try unsafe checked { unsafe clv_domain_update_device(pointer, xml, flags, $0) }
  }

  /// Sets metadata that lasts only until the domain stops.
  func setLiveMetadata(_ xml: String, prefix: String, namespace: String) throws(LibvirtError) {
    try unsafe checked { unsafe clv_domain_set_live_metadata(pointer, xml, prefix, namespace, $0) }
  }

  func metadata(_ namespace: String) throws(LibvirtError) -> String? {
    do {
      return try unsafe text { unsafe clv_domain_metadata(pointer, namespace, $0, $1) }
    } catch  where error.code == VIR_ERR_NO_DOMAIN_METADATA {
      return nil
    }
  }

  /// Replaces the metadata in an XML namespace. Returns false if the domain does not exist.
  func setMetadata(
    _ xml: String, prefix: String, namespace: String
  ) throws(LibvirtError) -> Bool {
    do {
      try unsafe checked { unsafe clv_domain_set_metadata(pointer, xml, prefix, namespace, $0) }
      return true
    } catch  where error.isNotFound {
      return false
    }
  }

  func start() throws(LibvirtError) {
    do {
      try unsafe checked { unsafe clv_domain_start(pointer, $0) }
    } catch {
      guard error.isWrongState, try state() == .running else { throw error }
    }
  }

  func openConsole(_ stream: inout StreamHandle) throws(LibvirtError) {
    try unsafe stream.connect { unsafe clv_domain_console(pointer, $0, $1) }
  }

  func resume() throws(LibvirtError) {
    try unsafe checked { unsafe clv_domain_resume(pointer, $0) }
  }

  func wake() throws(LibvirtError) {
    try unsafe checked { unsafe clv_domain_wake(pointer, $0) }
  }

  func discardSave() throws(LibvirtError) {
    try unsafe ignoringNotFound { unsafe clv_domain_discard_save(pointer, $0) }
  }

  func destroy() throws(LibvirtError) {
    do {
      try unsafe ignoringNotFound { unsafe clv_domain_destroy(pointer, $0) }
    } catch  where error.isWrongState {
    }
  }

  func shutDown() throws(LibvirtError) {
    try unsafe checked { unsafe clv_domain_shut_down(pointer, $0) }
  }

  func snapshots() throws(LibvirtError) -> [(name: String, xml: String)] {
    var snapshots: [(name: String, xml: String)] = []
    try unsafe withUnsafeMutablePointer(to: &snapshots) { (context) throws(LibvirtError) in
      let add:
        @convention(c) (
          UnsafeMutableRawPointer?, UnsafePointer<CChar>?, UnsafePointer<CChar>?
        ) -> Void = {
          guard let list = unsafe $0?.assumingMemoryBound(to: [(name: String, xml: String)].self),
            let name = unsafe $1, let xml = unsafe $2
          else { return }
          unsafe list.pointee.append((String(cString: name), String(cString: xml)))
        }
      _ = try unsafe checked { unsafe clv_snapshots(pointer, context, add, $0) }
    }
    return snapshots
  }

  func createSnapshot(_ xml: String) throws(LibvirtError) {
    try unsafe checked { unsafe clv_snapshot_create(pointer, xml, $0) }
  }

  func revert(to snapshot: String) throws(LibvirtError) {
    try unsafe checked { unsafe clv_snapshot_revert(pointer, snapshot, $0) }
  }

  func deleteSnapshot(_ name: String) throws(LibvirtError) {
    try unsafe ignoringNotFound { unsafe clv_snapshot_delete(pointer, name, $0) }
  }

  /// Returns the IPv4 addresses, or none if `source` cannot be queried. An internal error also
  /// gives none, because libvirt 9.0 fails that way to read the ARP table ("wrong nlmsg len").
  func addresses(
    _ source: virDomainInterfaceAddressesSource
  ) throws(LibvirtError) -> [String] {
    var addresses: [String] = []
    do {
      try unsafe withUnsafeMutablePointer(to: &addresses) { (context) throws(LibvirtError) in
        let add: @convention(c) (UnsafeMutableRawPointer?, UnsafePointer<CChar>?) -> Void = {
          guard let list = unsafe $0?.assumingMemoryBound(to: [String].self), let text = unsafe $1
          else {
            return
          }
          unsafe list.pointee.append(String(cString: text))
        }
        _ = try unsafe checked {
          unsafe clv_domain_addresses(pointer, source.rawValue, context, add, $0)
        }
      }
    } catch
      where error.isWrongState
      || [
        VIR_ERR_NO_SUPPORT, VIR_ERR_INTERNAL_ERROR, VIR_ERR_ARGUMENT_UNSUPPORTED,
        VIR_ERR_OPERATION_UNSUPPORTED,
        VIR_ERR_OPERATION_FAILED,
      ].contains(error.code) && !error.isLostConnection
    {
    }
    return addresses
  }

  func undefine() throws(LibvirtError) {
    try unsafe ignoringNotFound { unsafe clv_domain_undefine(pointer, $0) }
  }
}
