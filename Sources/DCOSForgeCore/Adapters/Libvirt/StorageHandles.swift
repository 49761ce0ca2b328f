import CLibvirt
import ForgeModel

/// An owned reference to a libvirt storage pool (`virStoragePoolPtr`).
@safe
struct PoolHandle: ~Copyable {
  private let pointer: OpaquePointer

  @unsafe
  init(owning pointer: OpaquePointer) { unsafe self.pointer = pointer }

  deinit { unsafe clv_pool_free(pointer) }

  var name: String { unsafe String(cString: clv_pool_name(pointer)) }

  func uuid() throws(LibvirtError) -> String {
    try unsafe uuidText { unsafe clv_pool_uuid(pointer, $0, $1) }
  }

  func xml() throws(LibvirtError) -> String {
    try unsafe text { unsafe clv_pool_xml(pointer, $0, $1) }
  }

  func isActive() throws(LibvirtError) -> Bool {
    try unsafe checked { unsafe clv_pool_is_active(pointer, $0) } == 1
  }

  func isPersistent() throws(LibvirtError) -> Bool {
    try unsafe checked { unsafe clv_pool_is_persistent(pointer, $0) } == 1
  }

  func available() throws(LibvirtError) -> ByteCount {
    var info = virStoragePoolInfo()
    try unsafe checked { unsafe clv_pool_info(pointer, &info, $0) }
    return ByteCount(bytes: Int64(clamping: info.available))
  }

  func setAutostart() throws(LibvirtError) {
    try unsafe checked { unsafe clv_pool_autostart(pointer, $0) }
  }

  /// Creates the pool's directory if it is missing.
  func build() throws(LibvirtError) {
    do {
      try unsafe checked { unsafe clv_pool_build(pointer, $0) }
    } catch {
      throw error.during(LibvirtError.buildingPool)
    }
  }

  func start() throws(LibvirtError) {
    do {
      try unsafe checked { unsafe clv_pool_start(pointer, $0) }
    } catch {
      guard error.isWrongState, try isActive() else { throw error.during("start the storage pool") }
    }
  }

  /// Rescans the pool's directory. libvirt refuses while volumes are being created or uploaded;
  /// that error is ignored, because its listing already reflects its own calls.
  func refresh() throws(LibvirtError) {
    do {
      try unsafe checked { unsafe clv_pool_refresh(pointer, $0) }
    } catch  where error.code == VIR_ERR_INTERNAL_ERROR && error.domain == VIR_FROM_STORAGE {
    }
  }

  func stop() throws(LibvirtError) {
    do {
      try unsafe ignoringNotFound { unsafe clv_pool_stop(pointer, $0) }
    } catch  where error.isWrongState {
    }
  }

  /// Removes the directory of a stopped pool, which must be empty.
  func deleteDirectory() throws(LibvirtError) {
    try unsafe checked { unsafe clv_pool_delete(pointer, $0) }
  }

  func undefine() throws(LibvirtError) {
    try unsafe ignoringNotFound { unsafe clv_pool_undefine(pointer, $0) }
  }

  /// Returns the sorted names of the volumes, without rescanning the directory.
  func volumeNames() throws(LibvirtError) -> [String] {
    let list = try unsafe handles { unsafe clv_volumes(pointer, $0, $1) }
    return try unsafe mapExistingObjects(list) { (pointer) throws(LibvirtError) in
      unsafe VolumeHandle(owning: pointer).name
    }.sorted()
  }

  func volume(_ name: String) throws(LibvirtError) -> VolumeHandle? {
    guard let found = try unsafe present({ unsafe clv_volume(pointer, name, $0, $1) }) else {
      return nil
    }
    return unsafe VolumeHandle(owning: found)
  }

  func hasVolume(_ name: String) throws(LibvirtError) -> Bool {
    if case .some = try volume(name) { true } else { false }
  }

  func createVolume(_ xml: String) throws(LibvirtError) -> VolumeHandle {
    unsafe VolumeHandle(owning: try definition { unsafe clv_volume_create(pointer, xml, $0, $1) })
  }
}

/// An owned reference to a libvirt volume (`virStorageVolPtr`).
@safe
struct VolumeHandle: ~Copyable {
  fileprivate let pointer: OpaquePointer

  @unsafe
  init(owning pointer: OpaquePointer) { unsafe self.pointer = pointer }

  deinit { unsafe clv_volume_free(pointer) }

  var name: String { unsafe String(cString: clv_volume_name(pointer)) }

  func path() throws(LibvirtError) -> String {
    try unsafe text { unsafe clv_volume_path(pointer, $0, $1) }
  }

  func xml() throws(LibvirtError) -> String {
    try unsafe text { unsafe clv_volume_xml(pointer, $0, $1) }
  }

  /// Returns the virtual size, which for a raw volume is the size of the file.
  func capacity() throws(LibvirtError) -> ByteCount {
    var info = virStorageVolInfo()
    try unsafe checked { unsafe clv_volume_info(pointer, &info, $0) }
    return ByteCount(bytes: Int64(clamping: info.capacity))
  }

  func resize(to size: ByteCount) throws(LibvirtError) {
    try unsafe checked { unsafe clv_volume_resize(pointer, UInt64(size.bytes), $0) }
  }

  func delete() throws(LibvirtError) {
    try unsafe ignoringNotFound { unsafe clv_volume_delete(pointer, $0) }
  }
}

/// A libvirt byte stream (`virStreamPtr`), which is aborted if it is destroyed unfinished.
@safe
struct StreamHandle: ~Copyable {
  private let pointer: OpaquePointer
  private var isOpen = false

  @unsafe
  init(owning pointer: OpaquePointer) { unsafe self.pointer = pointer }

  deinit {
    if isOpen { unsafe clv_stream_abort(pointer) }
    unsafe clv_stream_free(pointer)
  }

  /// Attaches the stream to an endpoint, such as a serial console, through a libvirt call.
  mutating func connect(
    _ call: (OpaquePointer, UnsafeMutablePointer<clv_error>) -> Int32
  ) throws(LibvirtError) {
    try unsafe checked { unsafe call(pointer, $0) }
    isOpen = true
  }

  mutating func upload(
    to volume: borrowing VolumeHandle, length: Int64
  ) throws(LibvirtError) {
    try unsafe checked {
      unsafe clv_stream_upload(pointer, volume.pointer, UInt64(clamping: length), $0)
    }
    isOpen = true
  }

  mutating func download(
    from volume: borrowing VolumeHandle, offset: Int64
  ) throws(LibvirtError) {
    try unsafe checked {
      unsafe clv_stream_download(pointer, volume.pointer, UInt64(clamping: offset), $0)
    }
    isOpen = true
  }

  mutating func send(_ bytes: ArraySlice<UInt8>) throws(LibvirtError) {
    var rest = bytes
    while !rest.isEmpty { rest = rest.dropFirst(try sendSome(rest)) }
  }

  mutating func sendSome(_ bytes: ArraySlice<UInt8>) throws(LibvirtError) -> Int {
    var error = clv_error()
    let count = unsafe bytes.withUnsafeBytes {
      unsafe clv_stream_send(pointer, $0.baseAddress, $0.count, &error)
    }
    if count == CLV_NOT_YET { return 0 }
    guard count >= 0 else {
      isOpen = false
      throw LibvirtError(error)
    }
    return Int(count)
  }

  /// Returns up to 64 KiB, or an empty array at the end of the stream.
  mutating func receive() throws(LibvirtError) -> [UInt8] { try receiveNow() ?? [] }

  /// Returns what ``receive()`` does, or nil if a nonblocking stream has no data yet.
  mutating func receiveNow() throws(LibvirtError) -> [UInt8]? {
    var error = clv_error()
    var count: Int32 = 0
    let bytes = unsafe [UInt8](unsafeUninitializedCapacity: 65536) { room, filled in
      unsafe count = clv_stream_receive(pointer, room.baseAddress, room.count, &error)
      filled = max(0, Int(count))
    }
    if count == CLV_NOT_YET { return nil }
    guard count >= 0 else {
      isOpen = false
      throw LibvirtError(error)
    }
    return bytes
  }

  /// Closes the stream, and waits until the other side has received all data.
  mutating func finish() throws(LibvirtError) {
    isOpen = false
    try unsafe checked { unsafe clv_stream_finish(pointer, $0) }
  }
}
