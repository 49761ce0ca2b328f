import ForgeModel
import ForgePorts

/// The output of a command so far.
struct FramedCommand {
  let request: CommandRequest
  var result: Result<CommandOutcome, ForgeError>?
  /// From the start of `ssh` to that of the command.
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

  /// The end of what the command printed, where that may be shown.
  var tail: String { SSHErrors.oneLine(String(decoding: recent, as: UTF8.self)) }

  /// What `ssh` said before the command started; nil once it has.
  var diagnostics: String? {
    hasStarted ? nil : String(decoding: frames.error.noise, as: UTF8.self)
  }

  /// All that the node's shell printed in place of a result.
  var complaint: String {
    let noise = frames.output.noise + [0x0A] + frames.error.noise + [0x0A] + recent
    return SSHErrors.oneLine(String(decoding: noise, as: UTF8.self))
  }

  /// The part of a chunk that belongs to the command.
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
    if request.collects {
      if isError { kept.error += body } else { kept.output += body }
    }
    // The standard output of a task may hold secrets.
    if request.quotesEnd || isError { recent = (recent + body.suffix(400)).suffix(400) }
    if frames.output.hasEnded, frames.error.hasEnded, let status = frames.output.status {
      result = .success(
        CommandOutcome(
          status: RemoteCommand.status(status), standardOutput: kept.output,
          standardError: kept.error))
    }
    return body.isEmpty ? nil : isError ? .standardError(body) : .standardOutput(body)
  }
}
