import ArgumentParser
import ForgeEngine
import ForgeFiles
import ForgeKeys
import ForgeModel
import ForgePlanning
import ForgeWorkflows

struct AdoptCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "adopt",
    abstract: "Join a cluster's operators, or manage an imported cluster or existing machines.",
    discussion: """
      On an imported cluster, adopt shows the files that it writes on each node, and asks. Run \
      it again after adding a node to the cluster file, and after importing again.

      Otherwise, generations and public host keys are read from the VMs' ownership metadata. \
      Private host keys are fetched from the nodes and must match that metadata. The state \
      directory's user key is then authorized on each node, until the --identity key is revoked. \
      Corrupt keys in the state directory are replaced. Existing machines are adopted only with \
      --identity. If a node is unreachable, the others are still adopted and the exit code is 5.
      Examples:
        dcosforge adopt
        dcosforge adopt --identity ~/.ssh/id_ed25519
      """)

  @OptionGroup var session: SessionOptions
  @OptionGroup var lock: LockOptions
  @OptionGroup var dryRun: DryRun
  @OptionGroup var verbosity: VerboseOptions
  @OptionGroup var confirmation: Confirmation

  @Option(
    name: .shortAndLong,
    help: ArgumentHelp(
      "A private key that the nodes accept, such as one for ssh.authorized_keys.",
      discussion:
        "An unencrypted Ed25519 key in OpenSSH format. Default: the state directory's key.",
      valueName: "file"), completion: .file())
  var identity: String?

  @Option(
    name: .customLong("host-key"),
    help: ArgumentHelp(
      "Accept the regenerated host key of a VM.",
      discussion:
        "Take the fingerprint from the node itself, as in lxb001=SHA256:…, and not from a "
        + "connection that could reach another machine.", valueName: "node=fingerprint"))
  var hostKeys: [String] = []

  private func vouchedHostKeys() throws -> [NodeName: String] {
    try hostKeys.reduce(into: [:]) { keys, text in
      guard let match = text.wholeMatch(of: #/([^=]+)=(SHA256:[A-Za-z0-9+/]{43})/#),
        let node = NodeName(String(match.1))
      else {
        throw ValidationError(
          "--host-key takes a node's name, = and what `ssh-keygen -lf \(HostKey.privatePath).pub` "
            + "prints on that node, such as lxb001=SHA256: and 43 characters.")
      }
      keys[node] = String(match.2)
    }
  }

  func run() async throws {
    let session = try self.session.open()
    if session.spec.imported != nil, !hostKeys.isEmpty {
      throw ValidationError("--host-key does not apply: your own known_hosts has the host keys.")
    }
    if session.spec.imported != nil, identity != nil {
      throw ValidationError("--identity does not apply: set imported.ssh.identity_file instead.")
    }
    let identity = try identity.map { path throws(ForgeError) in
      try KeyPair.identity(at: path.asPath)
    }
    if dryRun.isOn {
      return try await session.dryRun(.adopt, as: self.session.output) { session in
        let context = try session.context(identity: identity)
        guard session.spec.imported == nil else {
          return try await importer(session, context).prepare().plan
        }
        return try await adopter(session, context, as: identity).prepare(isDryRun: true).plan
      }
    }
    let status = try await session.locked(.adopt, lock) {
      $0.spec.imported == nil ? try await adopt($0, as: identity) : try await adoptImported($0)
    }
    if status != .success { throw ExitCode(status.rawValue) }
  }

  private func adopter(_ session: Session, _ context: ForgeContext, as identity: KeyPair?) throws
    -> Adopt
  {
    var adopt = Adopt(
      session.spec, stateDirectory: session.stateDirectory, context: context, identity: identity)
    adopt.vouchedHostKeys = try vouchedHostKeys()
    return adopt
  }

  private func importer(_ session: Session, _ context: ForgeContext) -> AdoptImported {
    AdoptImported(readingFilesOf: session.spec, keys: session.keys, context: context)
  }

  private func adoptImported(_ session: Session) async throws -> ExitStatus {
    let view = try RunView(session, output: self.session.output, isVerbose: verbosity.verbose)
    let adopt = importer(session, view.context)
    Console.standard.printProgress("Inspecting the nodes …")
    let prepared = try await adopt.prepare()
    guard prepared.plan.hasChanges || self.session.output == .json else {
      Console.standard.printResult("Nothing to adopt: all nodes are managed already.")
      return .success
    }
    if !prepared.nodes.isEmpty {
      Console.standard.printNote(
        """
        adopt writes on \(prepared.nodes.map(\.description).joined(separator: ", ")):
          /var/lib/dcosforge/claim          the names of the cluster and the node
          /var/lib/dcosforge/installed      the DC/OS version and parameters, secrets as digests
          /var/lib/dcosforge/configuration  the ID of that configuration
          /var/lib/dcosforge/attributes-*   an agent's attributes in the cluster file
        It adds no key, restarts nothing, and leaves Docker and the system as they are.
        """)
      try await confirmation.confirm("up and restore can then modify the nodes.", session.spec)
    }
    let delegate = TerminalDelegate(session: session, view: view, confirmation: confirmation)
    return try await adopt.run(prepared, delegate: delegate).status
  }

  private func adopt(_ session: Session, as identity: KeyPair?) async throws -> ExitStatus {
    let view = try RunView(
      session, identity: identity, output: self.session.output, isVerbose: verbosity.verbose)
    let adopt = try adopter(session, view.context, as: identity)
    let prepared = try await adopt.prepare()
    guard prepared.plan.hasChanges || self.session.output == .json else {
      for warning in prepared.plan.warnings { Console.standard.printNote("warning: \(warning)") }
      Console.standard.printResult(
        identity == nil && !session.spec.existingNodes.isEmpty
          ? "Existing machines are not adopted without --identity."
          : "Nothing to adopt: \(session.stateDirectory.path) matches the ownership metadata.")
      return .success
    }
    let delegate = TerminalDelegate(session: session, view: view, confirmation: confirmation)
    return try await adopt.run(prepared, delegate: delegate).status
  }
}

extension AdoptImported {
  init(readingFilesOf spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext) {
    let genconf = Result { () throws(ForgeError) in try GenconfDirectory.filled(for: spec) }
    self.init(spec, keys: keys, genconf: try? genconf.get(), context: context)
    do throws(ForgeError) {
      base = try ImportedFiles.base(of: spec)
      if base != nil { _ = try genconf.get() }
    } catch {
      unreadableImport = error
    }
  }
}
