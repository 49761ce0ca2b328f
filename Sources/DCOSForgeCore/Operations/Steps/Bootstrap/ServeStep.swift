import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that runs the nginx container that serves the install files on the bootstrap node.
struct ServeStep: Step {
  let node: NodeSpec
  let files: StepOutput<ServedFiles>

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let serving = context.blueprint.serving(node)
    if let archive = context.blueprint.wanted.nginxArchive, let path = serving.archive {
      try await context.upload(archive, to: path, mode: 0o644, on: node)
    }
    let report = try await context.run(
      ServeRequest(serving), on: node, timeout: context.limits.generate, showsProgress: true)
    files.set(report.files)
    try await context.machines.record(.installed, of: [node])
    let text = "serving \(context.spec.bootstrapURL)"
    return report.reason.map { .changed("\(text) (before: \($0))") } ?? .unchanged(text)
  }
}
