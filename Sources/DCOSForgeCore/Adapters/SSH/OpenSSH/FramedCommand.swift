import ForgeModel
import ForgePorts

/// The output of a command that runs through OpenSSH, and the result in its markers.
struct FramedCommand {
  let request: CommandRequest
  var result: Result<CommandOutcome, ForgeError>?
  /// The time from launching `ssh` until the remote command started.
  var loginTime = Duration.zero
  private let endpoint: NodeEndpoint
  private var frames: (output: FrameReader, error: FrameReader)
  private var kept: (output: [UInt8], error: [UInt8]) = ([], [])
  private var recent: [UInt8] = []
  private var count = 0

  init(_ request: CommandRequest, endpoint: NodeEndpoint) {
    self.request = request
    self.endpoint = endpoint
    frames = (FrameReader(nonce: request.nonce), FrameReader(nonce: request.nonce))
  }

  var processID: Int32? { frames.output.processID }
  var hasStarted: Bool { frames.output.hasBegun }

  var tail: String { SSHErrors.oneLine(String(decoding: recent, as: UTF8.self)) }

  /// The error output of `ssh` itself, or nil once the remote command has started.
  var diagnostics: String? {
    hasStarted ? nil : String(decoding: frames.error.noise, as: UTF8.self)
  }

  /// The output of the node's shell, which explains a command that ends without an exit status.
  var shellOutput: String {
    let noise = frames.output.noise + [0x0A] + frames.error.noise + [0x0A] + recent
    return SSHErrors.oneLine(String(decoding: noise, as: UTF8.self))
  }

  /// Consumes a chunk from `ssh`, and returns the part that the remote command printed.
  mutating func take(_ chunk: OutputChunk) throws(ForgeError) -> OutputChunk? {
    let (body, isError): ([UInt8], Bool)
    switch chunk {
    case .standardOutput(let bytes):
      body = frames.output.feed(bytes)
      isError = false
      count += bytes.count
    case .standardError(let bytes):
      body = frames.error.feed(bytes)
      isError = true
      count += bytes.count
    }
    if let limit = request.limit, count > limit { throw .tooMuchOutput(limit, on: endpoint.node) }
    if request.collectsOutput {
      if isError { kept.error += body } else { kept.output += body }
    }
    // The standard output of a task may contain secrets, so it is kept for error messages only on
    // request.
    if request.includesTailInErrors || isError { recent.append(body, keepingLast: 400) }
    if frames.output.hasEnded, frames.error.hasEnded, let status = frames.output.status {
      result = .success(
        CommandOutcome(
          status: RemoteCommand.status(status), standardOutput: kept.output,
          standardError: kept.error))
    }
    guard !body.isEmpty else { return nil }
    return isError ? .standardError(body) : .standardOutput(body)
  }
}
