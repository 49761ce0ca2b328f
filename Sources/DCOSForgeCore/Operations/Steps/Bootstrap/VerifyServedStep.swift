import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that verifies that an imported cluster's bootstrap node serves the running configuration.
struct VerifyServedStep: Step {
  /// The checksums of what a master downloads, because dcosforge has no login to that server.
  let files: StepOutput<ServedFiles>

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let url = context.blueprint.wanted.bootstrapURL
    let master = context.spec.nodes(.master)[0]
    guard !url.isEmpty else {
      throw ForgeError(
        .configuration, "there is no bootstrap node to install from", on: context.spec.name,
        next: [.edit("set imported.bootstrap_url, or add a node with the role bootstrap")])
    }
    let request = ServedInstallationRequest(url: url)
    files.set(try await context.run(request, on: master, timeout: context.limits.transfer).files)
    return .unchanged("\(context.spec.bootstrapURL) serves the running configuration")
  }
}
