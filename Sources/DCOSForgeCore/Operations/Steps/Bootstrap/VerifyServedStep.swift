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
    let result = try await context.run(
      .inspectServed(url: url), on: master, timeout: context.limits.transfer)
    files.set(try ServedInstallation(result, url: url, on: master.name).files)
    return .unchanged("\(context.spec.bootstrapURL) serves the running configuration")
  }
}
