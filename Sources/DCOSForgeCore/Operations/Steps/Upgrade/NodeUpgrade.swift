import ForgeClusterAccess
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// The phases of a DC/OS upgrade that are the same on masters and agents.
struct NodeUpgrade: Sendable {
  let scripts: StepInput<[UpgradeScript]>
  let files: StepInput<ServedFiles>

  func request(_ context: StepContext) throws(ForgeError) -> Upgrade {
    Upgrade(
      bootstrapURL: context.spec.bootstrapURL, inputs: context.blueprint.generation.inputs,
      scripts: try scripts.get(), files: try files.get())
  }

  func apply(
    on node: NodeSpec, showsProgress: Bool, _ context: StepContext
  ) async throws(ForgeError) -> UpgradeReport {
    let task = try request(context)
    let timeout = context.limits.install
    context.prompter.reset(node.name)
    context.promptMasters(and: [node])
    let report = try await context.run(
      task, on: node, timeout: timeout, showsProgress: showsProgress)
    let version = context.spec.dcos.version
    guard report.release == version.description else {
      throw ForgeError(
        .step, "version mismatch after the upgrade", on: node.name.description,
        observed: "the node runs DC/OS \(report.release), dcos.version is \(version)",
        next: [.edit("make dcos.installer match dcos.version, then run \(dcosforge: "up") again")],
        disposition: .final)
    }
    return report
  }

  /// Records the progress of the upgrade on the node, so that a later run can resume it.
  @discardableResult
  func checkpoint(
    _ part: Upgrade.Part, tasks: AgentStateReport? = nil, on node: NodeSpec, _ context: StepContext
  ) async throws(ForgeError) -> UpgradeReport {
    var request = try request(context)
    request.part = part
    request.tasks = tasks?.note ?? ""
    return try await context.run(request, on: node)
  }
}
