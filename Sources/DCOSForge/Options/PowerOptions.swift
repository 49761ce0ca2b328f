import ArgumentParser
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgeSupport
import ForgeWorkflows

/// The options and the implementation that `stop`, `start` and `restart` share.
struct PowerOptions: ParsableArguments, ChangingCommand {
  @OptionGroup var session: SessionOptions
  @OptionGroup var lock: LockOptions
  @OptionGroup var dryRun: DryRun
  @OptionGroup var verbosity: VerboseOptions
  @Argument(
    help: ArgumentHelp(
      "Nodes or node sets, such as lxb00[1-3].", discussion: "Default: every VM of the cluster.",
      valueName: "node"),
    completion: Completions.nodes)
  var names: [String] = []
  @OptionGroup var selection: NodeSelection

  func run(
    _ action: PowerAction, _ confirmation: Confirmation = Confirmation(yes: true),
    force: Bool = false, allowsDowntime: Bool = false, patch: Patch = Patch()
  ) async throws {
    let session = try self.session.open()
    let nodes = try await nodes(of: session).map(\.name)
    let named = try await session.nodes(named: names + selection.names).map(\.name)
    let request = Request(
      .power(action, nodes), force: force, allowsDowntime: allowsDowntime, patch: patch,
      named: Set(named))
    if dryRun.isOn { return try await session.dryRun(request, as: self.session.output) }
    try await change(session, as: request.command, confirmation) { session, delegate in
      try await session.workflow(request, delegate.view.context).run(delegate: delegate).status
    }
  }

  private func nodes(of session: Session) async throws(ForgeError) -> [NodeSpec] {
    guard names.isEmpty, selection.isEmpty || selection.all else {
      return try await selection.nodes(named: names, of: session)
    }
    let spec = session.spec
    let vms = spec.nodes.filter { $0.existing == nil }
    guard !vms.isEmpty else { return spec.nodes }
    if vms.count < spec.nodes.count {
      Console.standard.printNote(
        "note: skipping \(spec.existingNodes.count.of("existing machine"))")
    }
    return vms
  }
}
