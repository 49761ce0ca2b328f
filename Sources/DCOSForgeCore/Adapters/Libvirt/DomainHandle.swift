import CLibvirt
import ForgeModel

/// A reference to a domain (`virDomainPtr`).
@safe
struct DomainHandle: ~Copyable {
  private let pointer: OpaquePointer

  @unsafe
  init(owning pointer: OpaquePointer) { unsafe self.pointer = pointer }

  deinit { unsafe clv_domain_free(pointer) }

  var name: String { unsafe String(cString: clv_domain_name(pointer)) }

  func uuid() throws(LibvirtFault) -> String {
    try unsafe uuidText { unsafe clv_domain_uuid(pointer, $0, $1) }
  }

  /// What libvirt says of the domain's state, with the two kinds of sleep distinguished.
  enum State {
    case running, paused, asleep, shutoff, crashed

    /// The state in the words of the port.
    var reported: DomainRecord.State {
      switch self {
      case .running: .running
      case .paused, .asleep: .paused
      case .shutoff: .shutoff
      case .crashed: .crashed
      }
    }
  }

  func state() throws(LibvirtFault) -> State {
    var reason: Int32 = 0
    let number = try unsafe checked { unsafe clv_domain_state(pointer, &reason, $0) }
    switch virDomainState(UInt32(bitPattern: number)) {
    case VIR_DOMAIN_PAUSED: return .paused
    case VIR_DOMAIN_PMSUSPENDED: return .asleep
    case VIR_DOMAIN_CRASHED: return .crashed
    case VIR_DOMAIN_SHUTOFF:
      return reason == Int32(bitPattern: VIR_DOMAIN_SHUTOFF_CRASHED.rawValue) ? .crashed : .shutoff
    default: return .running  // running, blocked, being shut down, none
    }
  }

  /// The most memory that it may have; none when libvirt does not say.
  var memory: ByteCount {
    let kibibytes = unsafe clv_domain_memory(pointer)
    return ByteCount(bytes: min(Int64(clamping: kibibytes), .max / 1024) * 1024)
  }

  /// The persistent definition; with `live`, that of the running guest, if it runs.
  func xml(live: Bool = false) throws(LibvirtFault) -> String {
    let flags = live ? 0 : VIR_DOMAIN_XML_INACTIVE.rawValue
    return try unsafe text { unsafe clv_domain_xml(pointer, flags, $0, $1) }
  }

  /// The persistent definition with its passwords, which a definition without them would drop.
  func xmlWithSecrets() throws(LibvirtFault) -> String {
    let flags = VIR_DOMAIN_XML_INACTIVE.rawValue | VIR_DOMAIN_XML_SECURE.rawValue
    return try unsafe text { unsafe clv_domain_xml(pointer, flags, $0, $1) }
  }

  func setAutostart(_ isOn: Bool) throws(LibvirtFault) {
    try unsafe checked { unsafe clv_domain_autostart(pointer, isOn ? 1 : 0, $0) }
  }

  /// Replaces a device of the persistent definition; with `live`, of the current one.
  func updateDevice(_ xml: String, live: Bool) throws(LibvirtFault) {
    let flags = (live ? VIR_DOMAIN_AFFECT_CURRENT : VIR_DOMAIN_AFFECT_CONFIG).rawValue
    try unsafe checked { unsafe clv_domain_update_device(pointer, xml, flags, $0) }
  }

  /// Sets metadata that is gone when the guest stops.
  func setLiveMetadata(_ xml: String, prefix: String, namespace: String) throws(LibvirtFault) {
    try unsafe checked { unsafe clv_domain_set_live_metadata(pointer, xml, prefix, namespace, $0) }
  }

  /// The metadata element of the namespace, or nil.
  func metadata(_ namespace: String) throws(LibvirtFault) -> String? {
    do {
      return try unsafe text { unsafe clv_domain_metadata(pointer, namespace, $0, $1) }
    } catch  where error.code == VIR_ERR_NO_DOMAIN_METADATA {
      return nil
    }
  }

  /// Replaces the metadata element of the namespace; false when the domain is gone.
  func setMetadata(
    _ xml: String, prefix: String, namespace: String
  ) throws(LibvirtFault) -> Bool {
    do {
      try unsafe checked { unsafe clv_domain_set_metadata(pointer, xml, prefix, namespace, $0) }
      return true
    } catch  where error.isAbsence {
      return false
    }
  }

  /// Starts the domain unless it runs.
  func start() throws(LibvirtFault) {
    do {
      try unsafe checked { unsafe clv_domain_start(pointer, $0) }
    } catch {
      guard error.isWrongState, try state() == .running else { throw error }
    }
  }

  /// Connects a stream to the serial console.
  func openConsole(_ stream: inout StreamHandle) throws(LibvirtFault) {
    try unsafe stream.connect { unsafe clv_domain_console(pointer, $0, $1) }
  }

  func resume() throws(LibvirtFault) {
    try unsafe checked { unsafe clv_domain_resume(pointer, $0) }
  }

  func wake() throws(LibvirtFault) {
    try unsafe checked { unsafe clv_domain_wake(pointer, $0) }
  }

  func suspend() throws(LibvirtFault) {
    try unsafe checked { unsafe clv_domain_suspend(pointer, $0) }
  }

  func save() throws(LibvirtFault) {
    try unsafe checked { unsafe clv_domain_save(pointer, $0) }
  }

  /// Deletes the managed save image, if there is one.
  func discardSave() throws(LibvirtFault) {
    try unsafe ignoringAbsence { unsafe clv_domain_discard_save(pointer, $0) }
  }

  /// Cuts the guest's power, unless it does not run.
  func destroy() throws(LibvirtFault) {
    do {
      try unsafe ignoringAbsence { unsafe clv_domain_destroy(pointer, $0) }
    } catch  where error.isWrongState {
    }
  }

  func shutDown() throws(LibvirtFault) {
    try unsafe checked { unsafe clv_domain_shut_down(pointer, $0) }
  }

  /// The names and definitions of the snapshots.
  func snapshots() throws(LibvirtFault) -> [(name: String, xml: String)] {
    var snapshots: [(name: String, xml: String)] = []
    try unsafe withUnsafeMutablePointer(to: &snapshots) { (context) throws(LibvirtFault) in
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

  func createSnapshot(_ xml: String) throws(LibvirtFault) {
    try unsafe checked { unsafe clv_snapshot_create(pointer, xml, $0) }
  }

  func revert(to snapshot: String) throws(LibvirtFault) {
    try unsafe checked { unsafe clv_snapshot_revert(pointer, snapshot, $0) }
  }

  /// Deletes a snapshot unless it is gone.
  func deleteSnapshot(_ name: String) throws(LibvirtFault) {
    try unsafe ignoringAbsence { unsafe clv_snapshot_delete(pointer, name, $0) }
  }

  /// The IPv4 addresses that the source knows; none where it cannot be asked of this driver or
  /// domain.
  ///
  /// libvirt 9.0 fails to read an ARP table with an internal error ("wrong nlmsg len").
  func addresses(
    _ source: virDomainInterfaceAddressesSource
  ) throws(LibvirtFault) -> [String] {
    var addresses: [String] = []
    do {
      try unsafe withUnsafeMutablePointer(to: &addresses) { (context) throws(LibvirtFault) in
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
      ].contains(error.code)
    {
    }
    return addresses
  }

  /// Undefines the domain unless it is gone.
  func undefine() throws(LibvirtFault) {
    try unsafe ignoringAbsence { unsafe clv_domain_undefine(pointer, $0) }
  }
}
