import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// Verifies that the original bootstrap node of an imported cluster still serves the configuration
/// that the cluster runs.
struct VerifyServedStep: Step {
  /// Receives the SHA-256 of the `dcos_install.sh` that a master downloaded. Nodes refuse to run a
  /// script with any other checksum.
  let installer: StepOutput<SHA256Sum>

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let url = context.blueprint.wanted.bootstrapURL
    let master = context.spec.nodes(.master)[0]
    guard !url.isEmpty else {
      throw ForgeError(
        .configuration, "there is no bootstrap node to install from", on: context.spec.name,
        next: [.edit("set imported.bootstrap_url, or add a node with the role bootstrap")])
    }
    let result = try await context.run(
      .inspectServed(url: url), on: master, timeout: context.limits.preflight)
    installer.set(try ServedInstallation(result, url: url, on: master.name).installer)
    return .unchanged("\(context.spec.bootstrapURL) serves the running configuration")
  }
}
