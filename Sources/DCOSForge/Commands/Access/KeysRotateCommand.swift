import ArgumentParser
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgeWorkflows

struct KeysRotateCommand: AsyncParsableCommand, ChangingCommand {
  static let configuration = CommandConfiguration(
    commandName: "rotate",
    abstract: "Replace the user key and the host keys, and revoke every other state directory.",
    discussion: """
      Each running node gets the new keys, and loses the old ones only after a login with the new \
      ones. Nothing restarts. The keys in ssh.authorized_keys stay, and other operators run adopt \
      --identity again. If the command is interrupted, run it again.
      Examples:
        dcosforge keys rotate
      """)

  @OptionGroup var session: SessionOptions
  @OptionGroup var lock: LockOptions
  @OptionGroup var dryRun: DryRun
  @OptionGroup var verbosity: VerboseOptions
  @OptionGroup var confirmation: Confirmation

  func run() async throws {
    let opened = try session.open()
    if dryRun.isOn { return try await opened.dryRun(Request(.rotateKeys), as: session.output) }
    try await change(opened, as: .keys, confirmation) { session, delegate in
      let rotation = KeyRotation(
        session.spec, stateDirectory: session.stateDirectory, context: delegate.view.context
      ) { () throws(ForgeError) in try session.current.context().shell }
      return try await rotation.run(delegate: delegate).status
    }
  }
}
