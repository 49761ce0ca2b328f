import CSSH2
import ForgeModel
import ForgeSupport

/// A low-level SSH failure. A negative `code` comes from libssh2, and a positive one is an errno.
package struct SSHLibraryError: Error, Hashable {
  var code: Int32
  var text: String

  init(code: Int32, text: String) {
    self.code = code
    self.text = text
  }

  init(_ error: cssh2_error) {
    self.code = error.code
    self.text = unsafe withUnsafeBytes(of: error.text) { bytes in
      unsafe String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
    }
  }
}

/// An open libssh2 channel, which must not outlive its ``Transport``.
@safe struct ChannelHandle {
  fileprivate let raw: OpaquePointer
}

/// A nonblocking TCP connection and its libssh2 session. A result of `false` or `nil` means that
/// the call must be repeated when more data has arrived.
@safe struct Transport: ~Copyable {
  enum Fill {
    case nothing
    case bytes(Int)
    case ended(SSHLibraryError)
  }

  private let raw: OpaquePointer
  let descriptor: Int32

  /// Starts to connect, and sets `inProgress` if the caller must wait for the socket.
  init(
    to endpoint: NodeEndpoint, settings: SSHSettings, inProgress: inout Bool
  ) throws(SSHLibraryError) {
    guard let port = UInt16(exactly: endpoint.port), port != 0 else {
      throw SSHLibraryError(code: 0, text: "invalid port \(endpoint.port)")
    }
    let seconds = Int32(clamping: max(1, settings.keepaliveInterval.components.seconds))
    let limit = settings.silenceLimit.components
    var tcp = cssh2_tcp(
      user_timeout_ms: UInt32(
        clamping: limit.seconds * 1000 + limit.attoseconds / 1_000_000_000_000_000),
      keepalive_idle_s: seconds, keepalive_interval_s: seconds, keepalive_count: 10)
    var error = cssh2_error()
    var pending: Int32 = 0
    let descriptor =
      if let socket = endpoint.socket {
        unsafe cssh2_connect_local(socket, &error)
      } else {
        unsafe cssh2_connect(endpoint.address.rawValue, port, &tcp, &pending, &error)
      }
    guard descriptor >= 0 else { throw SSHLibraryError(error) }
    guard let raw = unsafe cssh2_session_new(descriptor, settings.memoryLimit, &error) else {
      cssh2_close(descriptor)
      throw SSHLibraryError(error)
    }
    unsafe self.raw = raw
    self.descriptor = descriptor
    inProgress = pending != 0
  }

  deinit { unsafe cssh2_session_free(raw) }

  /// Frees the socket and session. Afterward, only ``head`` and ``received`` may be used.
  func shut() { unsafe cssh2_session_shut(raw) }

  // MARK: Bytes

  func checkConnected() throws(SSHLibraryError) {
    var error = cssh2_error()
    guard unsafe cssh2_connect_result(descriptor, &error) == 0 else { throw SSHLibraryError(error) }
  }

  func fill() -> Fill {
    var error = cssh2_error()
    var count = 0
    switch unsafe Int(cssh2_fill(raw, &count, &error)) {
    case CSSH2_FILL_SOME: return .bytes(count)
    case CSSH2_FILL_NONE: return .nothing
    default: return .ended(SSHLibraryError(error))
    }
  }

  func flush() throws(SSHLibraryError) {
    var error = cssh2_error()
    guard unsafe cssh2_flush(raw, &error) >= 0 else { throw SSHLibraryError(error) }
  }

  /// The number of buffered bytes that have not been written to the socket.
  var unsent: Int { unsafe cssh2_unsent(raw) }
  /// The number of received bytes that libssh2 has not consumed.
  var unread: Int { unsafe cssh2_unread(raw) }
  func acknowledgeQuickly() { unsafe cssh2_acknowledge_quickly(raw) }
  var received: UInt64 { unsafe cssh2_received(raw) }
  /// The first bytes received, at most 4096.
  var head: [UInt8] {
    var count = 0
    let bytes = unsafe cssh2_head(raw, &count)
    return unsafe Array(UnsafeBufferPointer(start: bytes, count: count))
  }

  // MARK: The session

  private func attempt(
    _ call: (inout cssh2_error) -> Int32
  ) throws(SSHLibraryError) -> Bool {
    var error = cssh2_error()
    let code = call(&error)
    if code == CSSH2_AGAIN { return false }
    guard code >= 0 else { throw SSHLibraryError(error) }
    return true
  }

  func handshake() throws(SSHLibraryError) -> Bool {
    try attempt { unsafe cssh2_handshake(raw, &$0) }
  }

  /// The server's Ed25519 host key, or nil if it presented another type.
  var hostKey: [UInt8]? {
    var key = [UInt8](repeating: 0, count: 32)
    return unsafe cssh2_host_key(raw, &key) == 0 ? key : nil
  }

  func authenticate(user: String, signer: SigningKey) throws(SSHLibraryError) -> Bool {
    try attempt { error in
      unsafe cssh2_authenticate(
        raw, user, signer.publicKey,
        { context, data, count, signature in
          guard let context = unsafe context, let data = unsafe data,
            let target = unsafe signature
          else { return -1 }
          let signer = unsafe Unmanaged<SigningKey>.fromOpaque(context).takeUnretainedValue()
          let bytes = unsafe Array(UnsafeBufferPointer(start: data, count: count))
          guard let made = signer.signature(of: bytes) else { return -1 }
          unsafe target.update(from: made, count: made.count)
          return 0
        }, Unmanaged.passUnretained(signer).toOpaque(), &error)
    }
  }

  func sendKeepalive() throws(SSHLibraryError) {
    _ = try attempt { unsafe cssh2_keepalive(raw, &$0) }
  }

  func sendDisconnect() { unsafe cssh2_disconnect(raw) }

  // MARK: Channels

  func openChannel() throws(SSHLibraryError) -> ChannelHandle? {
    var channel: OpaquePointer?
    guard try attempt({ unsafe cssh2_channel_open(raw, &channel, &$0) }),
      let channel = unsafe channel
    else { return nil }
    return unsafe ChannelHandle(raw: channel)
  }

  func execute(_ command: [UInt8], on channel: ChannelHandle) throws(SSHLibraryError) -> Bool {
    try attempt { unsafe cssh2_channel_exec(raw, channel.raw, command, command.count, &$0) }
  }

  /// Reads from standard output (stream 0) or standard error (stream 1). Returns an empty array at
  /// the end of the stream.
  func read(
    _ channel: ChannelHandle, stream: Int32, limit: Int
  ) throws(SSHLibraryError) -> [UInt8]? {
    var error = cssh2_error()
    var got = 0
    let bytes = unsafe [UInt8](unsafeUninitializedCapacity: limit) { buffer, count in
      got = unsafe cssh2_channel_read(raw, channel.raw, stream, buffer.baseAddress, limit, &error)
      count = max(0, got)
    }
    if got == Int(CSSH2_AGAIN) { return nil }
    guard got >= 0 else { throw SSHLibraryError(error) }
    return bytes
  }

  /// Returns the number of bytes that the channel accepts. After nil, pass the same bytes again.
  func write(_ bytes: ArraySlice<UInt8>, to channel: ChannelHandle) throws(SSHLibraryError) -> Int?
  {
    var error = cssh2_error()
    let put = unsafe bytes.withUnsafeBytes { buffer in
      unsafe cssh2_channel_write(raw, channel.raw, buffer.baseAddress, buffer.count, &error)
    }
    if put == Int(CSSH2_AGAIN) { return nil }
    guard put >= 0 else { throw SSHLibraryError(error) }
    return put
  }

  func sendEOF(_ channel: ChannelHandle) throws(SSHLibraryError) -> Bool {
    try attempt { unsafe cssh2_channel_send_eof(raw, channel.raw, &$0) }
  }

  func isAtEOF(_ channel: ChannelHandle) -> Bool { unsafe cssh2_channel_at_eof(channel.raw) != 0 }

  func isClosed(_ channel: ChannelHandle) throws(SSHLibraryError) -> Bool {
    var error = cssh2_error()
    let code = unsafe cssh2_channel_closed(raw, channel.raw, &error)
    guard code >= 0 else { throw SSHLibraryError(error) }
    return code == 1
  }

  func exitStatus(_ channel: ChannelHandle) -> Int32 {
    unsafe cssh2_channel_exit_status(channel.raw)
  }

  func exitSignal(_ channel: ChannelHandle) -> String? {
    var name = [CChar](repeating: 0, count: 32)
    guard unsafe cssh2_channel_exit_signal(raw, channel.raw, &name) == 1 else { return nil }
    return String(decoding: name.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
  }

  /// Closes and frees a channel, or returns false until the node has confirmed the close.
  func free(_ channel: ChannelHandle) throws(SSHLibraryError) -> Bool {
    try attempt { unsafe cssh2_channel_free(raw, channel.raw, &$0) }
  }
}
