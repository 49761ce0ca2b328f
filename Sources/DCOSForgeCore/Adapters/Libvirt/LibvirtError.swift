import CLibvirt
import ForgeModel
import Glibc

/// The raw error of a libvirt call.
struct LibvirtError: Error {
  let code: virErrorNumber
  /// The libvirt subsystem that reported the error.
  let domain: virErrorDomain
  /// The errno, if a system call failed on the hypervisor.
  private let number: Int32
  let message: String
  var isFromDefineCall = false
  /// The part of the call that failed, which replaces the caller's action in "cannot ACTION".
  private var part: String?

  init(_ error: clv_error) {
    code = virErrorNumber(UInt32(bitPattern: error.code))
    domain = virErrorDomain(UInt32(bitPattern: error.domain))
    number = error.number
    message = unsafe withUnsafeBytes(of: error.message) { bytes in
      unsafe String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
    }
  }

  static let buildingPool = "create the storage pool's directory"

  func during(_ part: String) -> LibvirtError {
    var fault = self
    fault.part = part
    return fault
  }

  var isNotFound: Bool {
    [
      VIR_ERR_NO_DOMAIN, VIR_ERR_NO_NETWORK, VIR_ERR_NO_STORAGE_POOL, VIR_ERR_NO_STORAGE_VOL,
      VIR_ERR_NO_DOMAIN_METADATA, VIR_ERR_NO_DOMAIN_SNAPSHOT, VIR_ERR_NO_INTERFACE,
    ].contains(code)
  }

  /// Whether a connection has failed, which may be one between two of libvirt's daemons.
  var isFromTransport: Bool {
    domain == VIR_FROM_RPC && [VIR_ERR_INTERNAL_ERROR, VIR_ERR_SYSTEM_ERROR].contains(code)
  }

  /// Whether a daemon's socket is missing, dead or forbidden.
  var isDaemonDown: Bool {
    isFromTransport && code == VIR_ERR_SYSTEM_ERROR
      && [ENOENT, ECONNREFUSED, EACCES].contains(number)
  }

  var isLostConnection: Bool { isFromTransport && !isDaemonDown }

  var isWrongState: Bool { code == VIR_ERR_OPERATION_INVALID }

  var isMissingFile: Bool { code == VIR_ERR_SYSTEM_ERROR && number == ENOENT && !isFromTransport }

  var isMissingDirectory: Bool {
    code == VIR_ERR_SYSTEM_ERROR && [ENOENT, ENOTDIR].contains(number) && !isFromTransport
  }

  /// Whether a disk is full. libvirt passes on only the text of an error from qemu-img or QEMU.
  var isDiskFull: Bool {
    code == VIR_ERR_SYSTEM_ERROR && [ENOSPC, EDQUOT].contains(number)
      || message.contains("No space left on device")
  }

  /// Whether another object has the name in the definition. For networks, pools and domains,
  /// libvirt uses a generic code and a message that may be translated, so the conflict is
  /// recognized by the other object's UUID in the text.
  private var isNameTaken: Bool {
    guard isFromDefineCall else { return false }
    return [VIR_ERR_DOM_EXIST, VIR_ERR_NETWORK_EXIST, VIR_ERR_STORAGE_VOL_EXIST].contains(code)
      || code == VIR_ERR_OPERATION_FAILED
        && message.contains(/\s[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/)
  }

  /// Whether a bridge does not exist. That appears as an MTU error, because libvirt first queries
  /// the bridge's MTU (virNetDevTapCreateInBridgePort).
  private var isBridgeMissing: Bool {
    code == VIR_ERR_SYSTEM_ERROR && number == ENODEV && message.contains("MTU")
  }

  /// Whether the message seems translated. libvirt does not report the daemon's locale.
  private var isTranslated: Bool {
    let english: Set<Substring> = [
      "cannot", "denied", "failed", "for", "invalid", "is", "not", "of", "the", "timed", "to",
      "unable", "unsupported", "while", "with",
    ]
    return english.isDisjoint(with: message.lowercased().split { !$0.isLetter })
  }

  /// Returns the error with advice. `action` completes "cannot …"; `subject` names the object.
  func evaluated(action: String, on subject: String, at uri: String, connectionBroke: Bool)
    -> ForgeError
  {
    let action = part ?? action
    if connectionBroke {
      return ForgeError(
        .hypervisor, "cannot \(action): lost the connection to libvirt", on: subject,
        observed: message, next: [.startHypervisor],
        disposition: .retry, code: .libvirtOutOfReach)
    }
    if isDiskFull {
      return ForgeError(
        .hypervisor, "cannot \(action)", on: subject, observed: message, next: [.freeHostSpace])
    }
    if isNameTaken {
      return ForgeError(
        .hypervisor, "cannot \(action): the name is already in use", on: subject, observed: message,
        next: [
          .external(.moveForeignObject, "choose another name, or remove the other object yourself")
        ], disposition: .final,
        code: .machineForeign)
    }
    let error = ForgeError(
      .hypervisor, "cannot \(action)", on: subject, observed: message, next: [remedy(at: uri)],
      disposition: disposition, code: isBridgeMissing ? .bridgeMissing : nil)
    guard error.code == nil, isTranslated else { return error }
    return error.addingAdvice(
      "if libvirt's message is translated, run libvirtd with LC_ALL=C.UTF-8 for specific advice")
  }

  private var disposition: ForgeError.Disposition {
    switch code {
    case VIR_ERR_OPERATION_TIMEOUT, VIR_ERR_RESOURCE_BUSY: .retry
    case VIR_ERR_XML_ERROR, VIR_ERR_XML_DETAIL, VIR_ERR_XML_INVALID_SCHEMA, VIR_ERR_NO_SUPPORT,
      VIR_ERR_INVALID_ARG:
      .final
    default: .afterFix
    }
  }

  private func remedy(at uri: String) -> Remedy {
    switch code {
    case VIR_ERR_AUTH_FAILED, VIR_ERR_AUTH_CANCELLED, VIR_ERR_AUTH_UNAVAILABLE,
      VIR_ERR_ACCESS_DENIED:
      .external(.configureHost, "run as root, or join the libvirt group and log in again")
    case VIR_ERR_XML_INVALID_SCHEMA, VIR_ERR_CONFIG_UNSUPPORTED, VIR_ERR_NO_SUPPORT:
      .external(
        .configureHost, "this libvirt or QEMU version lacks a required feature; try a newer version"
      )
    case VIR_ERR_SYSTEM_ERROR where [ENOTDIR, EROFS].contains(number) || part == Self.buildingPool:
      .external(
        .configureHost,
        "make that path a writable directory; a new cluster can use another hypervisor.pool_path")
    default: .readLibvirtLog(at: uri)
    }
  }
}

/// Calls a C shim function, and throws the libvirt error if its result is negative.
@discardableResult
func checked(
  _ call: (UnsafeMutablePointer<clv_error>) -> Int32
) throws(LibvirtError) -> Int32 {
  var error = clv_error()
  let result = unsafe call(&error)
  guard result >= 0 else { throw LibvirtError(error) }
  return result
}

func handle(
  _ call: (UnsafeMutablePointer<OpaquePointer?>, UnsafeMutablePointer<clv_error>) -> Int32
) throws(LibvirtError) -> OpaquePointer {
  var pointer: OpaquePointer?
  var error = clv_error()
  guard unsafe call(&pointer, &error) >= 0, let pointer = unsafe pointer else {
    throw LibvirtError(error)
  }
  return unsafe pointer
}

/// Calls a C shim function that defines or creates a libvirt object.
func definition(
  _ call: (UnsafeMutablePointer<OpaquePointer?>, UnsafeMutablePointer<clv_error>) -> Int32
) throws(LibvirtError) -> OpaquePointer {
  do {
    return try unsafe handle(call)
  } catch {
    var fault = error
    fault.isFromDefineCall = true
    throw fault
  }
}

func present(
  _ call: (UnsafeMutablePointer<OpaquePointer?>, UnsafeMutablePointer<clv_error>) -> Int32
) throws(LibvirtError) -> OpaquePointer? {
  do {
    return try unsafe handle(call)
  } catch  where error.isNotFound {
    return nil
  }
}

func ignoringNotFound(
  _ call: (UnsafeMutablePointer<clv_error>) -> Int32
) throws(LibvirtError) {
  do {
    try unsafe checked(call)
  } catch  where error.isNotFound {
  }
}

/// Calls a C shim function that allocates a string, which is copied and freed.
func text(
  _ call: (
    UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>, UnsafeMutablePointer<clv_error>
  ) -> Int32
) throws(LibvirtError) -> String {
  var characters: UnsafeMutablePointer<CChar>?
  var error = clv_error()
  guard unsafe call(&characters, &error) >= 0, let characters = unsafe characters else {
    throw LibvirtError(error)
  }
  defer { unsafe clv_free(characters) }
  return unsafe String(cString: characters)
}

func uuidText(
  _ call: (UnsafeMutablePointer<CChar>, UnsafeMutablePointer<clv_error>) -> Int32
) throws(LibvirtError) -> String {
  var buffer = [CChar](repeating: 0, count: Int(VIR_UUID_STRING_BUFLEN))
  var error = clv_error()
  let result = unsafe buffer.withUnsafeMutableBufferPointer { room -> Int32 in
    guard let start = room.baseAddress else { return -1 }
    return unsafe call(start, &error)
  }
  guard result >= 0 else { throw LibvirtError(error) }
  return String(decoding: buffer.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
}

/// Calls a C shim function that lists libvirt objects. The caller must free each object.
func handles(
  _ call: (
    UnsafeMutablePointer<UnsafeMutablePointer<OpaquePointer?>?>, UnsafeMutablePointer<clv_error>
  ) -> Int32
) throws(LibvirtError) -> [OpaquePointer] {
  var list: UnsafeMutablePointer<OpaquePointer?>?
  var error = clv_error()
  let count = unsafe call(&list, &error)
  guard count >= 0 else { throw LibvirtError(error) }
  defer { unsafe clv_free(list) }
  let all = unsafe UnsafeBufferPointer(start: list, count: Int(count))
  return unsafe all.compactMap { unsafe $0 }
}
