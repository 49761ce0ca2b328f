import ForgeEngine
import ForgePlanning
import ForgeModel
import ForgeKeys
import ArgumentParser
import DCOSForgeCore
import ForgeState

/// Rebuilds a lost state folder.
struct AdoptCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "adopt",
    abstract: "Rebuild a lost state directory, or adopt existing machines.",
    discussion: """
      Generations and public host keys are read from the VMs' ownership metadata. Private host \
      keys are fetched from the nodes and must match that metadata. The state directory's user key \
      is then authorized on each node. Anything already in the state directory is kept. If a node \
      is unreachable, the others are still adopted and the exit code is 5.
      Examples:
        dcosforge adopt
        dcosforge adopt --identity ~/.ssh/id_ed25519
      """)

  @OptionGroup var session: SessionOptions
  @OptionGroup var lock: LockOptions
  @OptionGroup var verbosity: VerboseOptions

  @Option(
    name: .shortAndLong,
    help: ArgumentHelp(
      "A private key that the nodes accept, such as one for ssh.authorized_keys.",
      discussion:
        "An unencrypted Ed25519 key in OpenSSH format. Default: the state directory's key.",
      valueName: "file"), completion: .file())
  var identity: String?

  func run() async throws {
    let identity = try identity.map { path throws(ForgeError) in
      try KeyPair.identity(at: path.asPath)
    }
    let session = try self.session.open()
    let status = try await session.locked("adopt", lock) { try await adopt($0, as: identity) }
    if status != .success { throw ExitCode(status.rawValue) }
  }

  private func adopt(_ session: Session, as identity: KeyPair?) async throws -> ExitStatus {
    let view = try RunView(
      session, identity: identity, output: self.session.output, isVerbose: verbosity.verbose)
    let adopt = Adopt(
      session.spec, folder: session.folder, context: view.context, hasIdentity: identity != nil)
    let prepared = try await adopt.prepare()
    guard prepared.plan.hasChanges || self.session.output == .json else {
      for warning in prepared.plan.warnings { Console.standard.printNote("warning: \(warning)") }
      Console.standard.printResult(
        identity == nil && !session.spec.existingNodes.isEmpty
          ? "Existing machines are not adopted without --identity."
          : "Nothing to adopt: \(session.folder.path) matches the ownership metadata.")
      return .success
    }
    return try await view.run { show in try await adopt.run(prepared, show: show) }.status
  }
}
