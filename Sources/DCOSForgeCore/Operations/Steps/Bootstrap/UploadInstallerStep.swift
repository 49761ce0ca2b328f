import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that uploads `dcos_generate_config.sh` to the bootstrap node. It needs only SSH, so it
/// runs while the prerequisites are being installed.
struct UploadInstallerStep: Step {
  let node: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let request = context.blueprint.generation
    let isSent = try await context.upload(
      context.blueprint.wanted.installer, to: "\(request.directory)/\(request.fileName)",
      mode: 0o755,
      on: node)
    return isSent ? .changed(request.fileName) : .unchanged("already uploaded")
  }
}
