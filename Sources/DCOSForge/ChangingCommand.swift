import ArgumentParser
import ForgeModel
import ForgePlanning
import ForgeSupport

protocol ChangingCommand: Sendable {
  var session: SessionOptions { get }
  var lock: LockOptions { get }
  var verbosity: VerboseOptions { get }
}

extension ChangingCommand {
  /// Runs `body` under the cluster lock, shows its progress, and saves evidence on failure. Any
  /// status other than success is thrown as the exit code.
  func change(
    _ opened: Session, as command: Command, _ confirmation: Confirmation, expected: Duration? = nil,
    _ body: @escaping @Sendable (Session, TerminalDelegate) async throws -> ExitStatus
  ) async throws {
    let output = session.output
    let isVerbose = verbosity.verbose
    let status = try await opened.runSavingEvidence(command) {
      try await opened.locked(command, lock) { session in
        let view = try RunView(
          session, of: command, output: output, isVerbose: isVerbose, expected: expected)
        let delegate = TerminalDelegate(session: session, view: view, confirmation: confirmation)
        return (try await body(session, delegate), delegate.health.withLock(\.self))
      }
    }
    if status != .success { throw ExitCode(status.rawValue) }
  }
}
