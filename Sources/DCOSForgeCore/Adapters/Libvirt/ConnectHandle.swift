import CLibvirt
import ForgeLibvirtXML
import ForgeModel

/// An open connection to libvirt (`virConnectPtr`).
@safe
struct ConnectHandle: ~Copyable {
  private let pointer: OpaquePointer

  /// Opens a connection within `limit` seconds. It closes after 9 unanswered keepalive probes, sent
  /// 5 seconds apart.
  init(uri: String, limit: Int32 = 45) throws(LibvirtError) {
    XMLTree.prepare()
    try unsafe checked { unsafe clv_prepare($0) }
    unsafe pointer = try handle { unsafe clv_open(uri, limit, $0, $1) }
    unsafe clv_keep_alive(pointer, 5, 9)
  }

  deinit { unsafe clv_close(pointer) }

  var isAlive: Bool { unsafe clv_is_alive(pointer) == 1 }

  // MARK: the host

  func hostName() throws(LibvirtError) -> String {
    try unsafe text { unsafe clv_hostname(pointer, $0, $1) }
  }

  /// Returns the driver and libvirt versions, such as `QEMU 7.2.22, libvirt 9.0.0`.
  func version() throws(LibvirtError) -> String {
    var type: UnsafePointer<CChar>?
    var hypervisor: UInt = 0
    var library: UInt = 0
    try unsafe checked { unsafe clv_versions(pointer, &type, &hypervisor, &library, $0) }
    let name = unsafe type.map { unsafe String(cString: $0) } ?? ""
    return "\(name) \(Self.dotted(hypervisor)), libvirt \(Self.dotted(library))"
  }

  static func libraryVersion() throws(LibvirtError) -> String {
    var library: UInt = 0
    try unsafe checked { unsafe clv_version(&library, $0) }
    return dotted(library)
  }

  private static func dotted(_ number: UInt) -> String {
    "\(number / 1_000_000).\(number / 1000 % 1000).\(number % 1000)"
  }

  func processors() throws(LibvirtError) -> Int {
    var info = virNodeInfo()
    try unsafe checked { unsafe clv_node_info(pointer, &info, $0) }
    return Int(info.cpus)
  }

  /// Returns the host's total memory.
  func memory() throws(LibvirtError) -> ByteCount {
    var info = virNodeInfo()
    try unsafe checked { unsafe clv_node_info(pointer, &info, $0) }
    return ByteCount(bytes: min(Int64(clamping: info.memory), .max / 1024) * 1024)
  }

  func availableMemory() throws(LibvirtError) -> ByteCount {
    var bytes: UInt64 = 0
    try unsafe checked { unsafe clv_available_memory(pointer, &bytes, $0) }
    return ByteCount(bytes: Int64(clamping: bytes))
  }

  func capabilities() throws(LibvirtError) -> String {
    try unsafe text { unsafe clv_capabilities(pointer, $0, $1) }
  }

  func domainCapabilities(type: String) throws(LibvirtError) -> String {
    try unsafe text { unsafe clv_domain_capabilities(pointer, type, $0, $1) }
  }

  func expandedCPU(_ cpu: String) throws(LibvirtError) -> String {
    try unsafe text { unsafe clv_expanded_cpu(pointer, cpu, $0, $1) }
  }

  func interface(_ name: String) throws(LibvirtError) -> (xml: String, isActive: Bool)? {
    var active: Int32 = 0
    do {
      let xml = try unsafe text { unsafe clv_interface_xml(pointer, name, &active, $0, $1) }
      return (xml, active == 1)
    } catch  where error.isNotFound {
      return nil
    }
  }

  // MARK: objects

  /// Calls `body` with each network, skipping any that disappears meanwhile.
  func networks<T>(
    _ body: (borrowing NetworkHandle) throws(LibvirtError) -> T
  ) throws(LibvirtError) -> [T] {
    let list = try unsafe handles { unsafe clv_networks(pointer, $0, $1) }
    return try unsafe mapExistingObjects(list) { (pointer) throws(LibvirtError) in
      try body(unsafe NetworkHandle(owning: pointer))
    }
  }

  func network(uuid: String) throws(LibvirtError) -> NetworkHandle? {
    guard let found = try unsafe present({ unsafe clv_network(pointer, uuid, $0, $1) }) else {
      return nil
    }
    return unsafe NetworkHandle(owning: found)
  }

  func defineNetwork(_ xml: String) throws(LibvirtError) -> NetworkHandle {
    unsafe NetworkHandle(owning: try definition { unsafe clv_network_define(pointer, xml, $0, $1) })
  }

  /// Starts a transient network, which disappears when it is stopped.
  func createNetwork(_ xml: String) throws(LibvirtError) -> NetworkHandle {
    unsafe NetworkHandle(owning: try definition { unsafe clv_network_create(pointer, xml, $0, $1) })
  }

  /// Calls `body` with each storage pool, skipping any that disappears meanwhile.
  func pools<T>(
    _ body: (borrowing PoolHandle) throws(LibvirtError) -> T
  ) throws(LibvirtError) -> [T] {
    let list = try unsafe handles { unsafe clv_pools(pointer, $0, $1) }
    return try unsafe mapExistingObjects(list) { (pointer) throws(LibvirtError) in
      try body(unsafe PoolHandle(owning: pointer))
    }
  }

  func pool(uuid: String) throws(LibvirtError) -> PoolHandle? {
    guard let found = try unsafe present({ unsafe clv_pool(pointer, uuid, $0, $1) }) else {
      return nil
    }
    return unsafe PoolHandle(owning: found)
  }

  func pool(name: String) throws(LibvirtError) -> PoolHandle? {
    guard let found = try unsafe present({ unsafe clv_pool_by_name(pointer, name, $0, $1) }) else {
      return nil
    }
    return unsafe PoolHandle(owning: found)
  }

  /// Returns the pool whose target is `path`, or nil if there is none or the driver cannot tell.
  func pool(path: String) throws(LibvirtError) -> PoolHandle? {
    do {
      return unsafe PoolHandle(
        owning: try handle { unsafe clv_pool_by_path(pointer, path, $0, $1) })
    } catch  where error.isNotFound || error.code == VIR_ERR_NO_SUPPORT {
      return nil
    }
  }

  func definePool(_ xml: String) throws(LibvirtError) -> PoolHandle {
    unsafe PoolHandle(owning: try definition { unsafe clv_pool_define(pointer, xml, $0, $1) })
  }

  /// Starts a transient pool, which disappears when it is stopped.
  func openPool(_ xml: String) throws(LibvirtError) -> PoolHandle {
    unsafe PoolHandle(owning: try definition { unsafe clv_pool_open(pointer, xml, $0, $1) })
  }

  func stream(waits: Bool = true) throws(LibvirtError) -> StreamHandle {
    let flags = waits ? 0 : VIR_STREAM_NONBLOCK.rawValue
    return unsafe StreamHandle(
      owning: try handle { unsafe clv_stream(pointer, flags, $0, $1) })
  }

  /// Calls `body` with each domain, skipping any that disappears meanwhile.
  func domains<T>(
    only filter: virConnectListAllDomainsFlags? = nil,
    _ body: (borrowing DomainHandle) throws(LibvirtError) -> T
  ) throws(LibvirtError) -> [T] {
    let flags = filter?.rawValue ?? 0
    let list = try unsafe handles { unsafe clv_domains(pointer, flags, $0, $1) }
    return try unsafe mapExistingObjects(list) { (pointer) throws(LibvirtError) in
      try body(unsafe DomainHandle(owning: pointer))
    }
  }

  func domain(uuid: String) throws(LibvirtError) -> DomainHandle? {
    guard let found = try unsafe present({ unsafe clv_domain(pointer, uuid, $0, $1) }) else {
      return nil
    }
    return unsafe DomainHandle(owning: found)
  }

  func defineDomain(_ xml: String) throws(LibvirtError) -> DomainHandle {
    unsafe DomainHandle(owning: try definition { unsafe clv_domain_define(pointer, xml, $0, $1) })
  }
}

/// Hands each pointer over to `body`, skipping objects that have disappeared. The first other error
/// is thrown only at the end, so that no pointer leaks.
func mapExistingObjects<T>(
  _ list: [OpaquePointer], _ body: (OpaquePointer) throws(LibvirtError) -> T
) throws(LibvirtError) -> [T] {
  var results: [T] = []
  var failure: LibvirtError?
  for index in unsafe list.indices {
    do {
      results.append(try unsafe body(list[index]))
    } catch  where error.isNotFound {
      continue
    } catch {
      failure = failure ?? error
    }
  }
  if let failure { throw failure }
  return results
}
