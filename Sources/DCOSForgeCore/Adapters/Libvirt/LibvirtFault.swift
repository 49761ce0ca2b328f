import CLibvirt
import ForgeModel
import Glibc

/// A failed call of libvirt's API: what libvirt said, before it is evaluated.
struct LibvirtFault: Error {
  /// The kind of error (`virErrorNumber`).
  let code: virErrorNumber
  /// The part of libvirt that reported it (`virErrorDomain`).
  let domain: virErrorDomain
  /// The errno of a system call that failed on the hypervisor's host.
  private let number: Int32
  /// libvirt's own text.
  let message: String
  /// Whether the call was to define or create something.
  var concernsDefinition = false
  /// What was tried, where that is only a part of the caller's action.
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

  /// The fault as that of one part of an action, which is the end of "cannot …".
  func during(_ part: String) -> LibvirtFault {
    var fault = self
    fault.part = part
    return fault
  }

  /// Whether the object that the call was about does not exist.
  var isAbsence: Bool {
    [
      VIR_ERR_NO_DOMAIN, VIR_ERR_NO_NETWORK, VIR_ERR_NO_STORAGE_POOL, VIR_ERR_NO_STORAGE_VOL,
      VIR_ERR_NO_DOMAIN_METADATA, VIR_ERR_NO_DOMAIN_SNAPSHOT, VIR_ERR_NO_INTERFACE,
    ].contains(code)
  }

  /// Whether the object is in another state than the call needs: running, stopped.
  var isWrongState: Bool { code == VIR_ERR_OPERATION_INVALID }

  /// Whether a file or folder does not exist on the hypervisor's host.
  var isMissingFile: Bool { code == VIR_ERR_SYSTEM_ERROR && number == ENOENT }

  /// Whether a pool cannot start because there is no directory at its path.
  var isMissingDirectory: Bool {
    code == VIR_ERR_SYSTEM_ERROR && [ENOENT, ENOTDIR].contains(number)
  }

  /// libvirt passes on only the text of an error from qemu-img or QEMU.
  var isDiskFull: Bool {
    code == VIR_ERR_SYSTEM_ERROR && [ENOSPC, EDQUOT].contains(number)
      || message.contains("No space left on device")
  }

  /// Whether a definition was refused because its name is another object's.
  ///
  /// libvirt uses the general code for networks, pools and domains, and for other refusals too. Its
  /// text is in the daemon's language, and names the other object's UUID.
  private var isNameTaken: Bool {
    guard concernsDefinition else { return false }
    return [VIR_ERR_DOM_EXIST, VIR_ERR_NETWORK_EXIST, VIR_ERR_STORAGE_VOL_EXIST].contains(code)
      || code == VIR_ERR_OPERATION_FAILED
        && message.contains(/\s[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/)
  }

  /// libvirt first asks for the bridge's MTU (virNetDevTapCreateInBridgePort).
  private var isBridgeMissing: Bool {
    code == VIR_ERR_SYSTEM_ERROR && number == ENODEV && message.contains("MTU")
  }

  /// A guess: libvirt does not report the daemon's locale.
  private var isTranslated: Bool {
    let english: Set<Substring> = [
      "cannot", "denied", "failed", "for", "invalid", "is", "not", "of", "the", "timed", "to",
      "unable", "unsupported", "while", "with",
    ]
    return english.isDisjoint(with: message.lowercased().split { !$0.isLetter })
  }

  /// The fault as the rest of the program sees it.
  ///
  /// - Parameters:
  ///   - action: What was tried, as the end of "cannot …".
  ///   - subject: The libvirt object.
  ///   - connectionBroke: Whether the connection did not survive the call.
  func evaluated(action: String, on subject: String, connectionBroke: Bool) -> ForgeError {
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
        advice: "choose another name, or remove the other object yourself", disposition: .final,
        code: .machineForeign)
    }
    let error = ForgeError(
      .hypervisor, "cannot \(action)", on: subject, observed: message, advice: advice,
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

  private var advice: String {
    switch code {
    case VIR_ERR_AUTH_FAILED, VIR_ERR_AUTH_CANCELLED, VIR_ERR_AUTH_UNAVAILABLE,
      VIR_ERR_ACCESS_DENIED:
      "run as root, or join the libvirt group and log in again"
    case VIR_ERR_XML_INVALID_SCHEMA, VIR_ERR_CONFIG_UNSUPPORTED, VIR_ERR_NO_SUPPORT:
      "this libvirt or QEMU version lacks a required feature; try a newer version"
    case VIR_ERR_SYSTEM_ERROR where [ENOTDIR, EROFS].contains(number) || part == Self.buildingPool:
      "make that path a writable directory; a new cluster can use another hypervisor.pool_path"
    default: "check the libvirt log on the hypervisor host: journalctl -u libvirtd -u 'virt*d'"
    }
  }
}

/// Runs one shim function with an error of its own; its result when it is not negative.
@discardableResult
func checked(
  _ call: (UnsafeMutablePointer<clv_error>) -> Int32
) throws(LibvirtFault) -> Int32 {
  var error = clv_error()
  let result = unsafe call(&error)
  guard result >= 0 else { throw LibvirtFault(error) }
  return result
}

/// Runs a shim function that gives a handle.
func handle(
  _ call: (UnsafeMutablePointer<OpaquePointer?>, UnsafeMutablePointer<clv_error>) -> Int32
) throws(LibvirtFault) -> OpaquePointer {
  var pointer: OpaquePointer?
  var error = clv_error()
  guard unsafe call(&pointer, &error) >= 0, let pointer = unsafe pointer else {
    throw LibvirtFault(error)
  }
  return unsafe pointer
}

/// Runs a shim function that defines or creates something and gives its handle.
func definition(
  _ call: (UnsafeMutablePointer<OpaquePointer?>, UnsafeMutablePointer<clv_error>) -> Int32
) throws(LibvirtFault) -> OpaquePointer {
  do {
    return try unsafe handle(call)
  } catch {
    var fault = error
    fault.concernsDefinition = true
    throw fault
  }
}

/// Runs a shim function that looks something up; nil when it is not there.
func present(
  _ call: (UnsafeMutablePointer<OpaquePointer?>, UnsafeMutablePointer<clv_error>) -> Int32
) throws(LibvirtFault) -> OpaquePointer? {
  do {
    return try unsafe handle(call)
  } catch  where error.isAbsence {
    return nil
  }
}

/// Runs a shim function on an object that may be gone, which is as good as done.
func ignoringAbsence(
  _ call: (UnsafeMutablePointer<clv_error>) -> Int32
) throws(LibvirtFault) {
  do {
    try unsafe checked(call)
  } catch  where error.isAbsence {
  }
}

/// Runs a shim function that gives a string, and takes the string over.
func text(
  _ call: (
    UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>, UnsafeMutablePointer<clv_error>
  ) -> Int32
) throws(LibvirtFault) -> String {
  var characters: UnsafeMutablePointer<CChar>?
  var error = clv_error()
  guard unsafe call(&characters, &error) >= 0, let characters = unsafe characters else {
    throw LibvirtFault(error)
  }
  defer { unsafe clv_free(characters) }
  return unsafe String(cString: characters)
}

/// Runs a shim function that gives a string of a known largest size into a buffer: a UUID.
func uuidText(
  _ call: (UnsafeMutablePointer<CChar>, UnsafeMutablePointer<clv_error>) -> Int32
) throws(LibvirtFault) -> String {
  var buffer = [CChar](repeating: 0, count: Int(VIR_UUID_STRING_BUFLEN))
  var error = clv_error()
  let result = unsafe buffer.withUnsafeMutableBufferPointer { room -> Int32 in
    guard let start = room.baseAddress else { return -1 }
    return unsafe call(start, &error)
  }
  guard result >= 0 else { throw LibvirtFault(error) }
  return String(decoding: buffer.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
}

/// Runs a shim function that gives an array of handles, and takes the array (not the handles) over.
func handles(
  _ call: (
    UnsafeMutablePointer<UnsafeMutablePointer<OpaquePointer?>?>, UnsafeMutablePointer<clv_error>
  ) -> Int32
) throws(LibvirtFault) -> [OpaquePointer] {
  var list: UnsafeMutablePointer<OpaquePointer?>?
  var error = clv_error()
  let count = unsafe call(&list, &error)
  guard count >= 0 else { throw LibvirtFault(error) }
  defer { unsafe clv_free(list) }
  let all = unsafe UnsafeBufferPointer(start: list, count: Int(count))
  return unsafe all.compactMap { unsafe $0 }
}
