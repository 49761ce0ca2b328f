import ArgumentParser
import DCOSForgeCore
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgeSupport

/// What `stop`, `start` and `restart` share.
struct PowerOptions: ParsableArguments {
  @OptionGroup var session: SessionOptions
  @OptionGroup var lock: LockOptions
  @OptionGroup var verbosity: VerboseOptions
  @Argument(
    help: ArgumentHelp(
      "Nodes or node sets, such as lxb00[1-3].", discussion: "Default: every VM of the cluster.",
      valueName: "node"),
    completion: Candidates.nodes)
  var names: [String] = []
  @OptionGroup var selection: NodeSelection

  func run(
    _ action: PowerAction, _ confirmation: Confirmation = Confirmation(yes: true),
    drain: Bool = false, force: Bool = false
  ) async throws {
    let session = try self.session.open()
    let nodes = try nodes(of: session.spec)
    let status = try await session.keepingEvidence(action.rawValue) {
      try await session.locked(action.rawValue, lock) { session in
        let view = try RunView(session, output: self.session.output, isVerbose: verbosity.verbose)
        let power = Power(
          action, nodes, of: session.spec, keys: session.keys, context: view.context, drain: drain,
          force: force)
        let delegate = TerminalDelegate(session: session, view: view, confirmation: confirmation)
        return try await power.run(delegate: delegate).status
      }
    }
    if status != .success { throw ExitCode(status.rawValue) }
  }

  private func nodes(of spec: ClusterSpec) throws(ForgeError) -> [NodeSpec] {
    guard names.isEmpty, selection.isEmpty || selection.all else {
      return try selection.nodes(named: names, of: spec)
    }
    let vms = spec.nodes.filter { $0.existing == nil }
    guard !vms.isEmpty else { return spec.nodes }
    if vms.count < spec.nodes.count {
      Console.standard.printNote(
        "note: skipping \(spec.existingNodes.count.of("existing machine"))")
    }
    return vms
  }
}
