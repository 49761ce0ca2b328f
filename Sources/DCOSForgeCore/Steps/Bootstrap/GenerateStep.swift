import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// Uploads the installer and `genconf/` to the bootstrap node and runs `dcos_generate_config.sh`.
struct GenerateStep: Step {
  let node: NodeSpec
  /// The installed versions that need an upgrade script.
  let upgradesFrom: [DCOSVersion]
  let upgradeScripts: StepOutput<[UpgradeScript]>

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let (wanted, version) = (context.blueprint.wanted, context.spec.dcos.version)
    var request = context.blueprint.generation
    request.releases = upgradesFrom
    func upload(_ file: LocalArtifact, as name: String, mode: UInt16) async throws(ForgeError) {
      try await context.upload(file, to: "\(request.folder)/\(name)", mode: mode, on: node)
    }
    try await upload(wanted.installer, as: "dcos_generate_config.sh", mode: 0o755)
    try await upload(
      LocalArtifact(bytes: wanted.genconf.config), as: "genconf/config.yaml", mode: 0o600)
    try await upload(
      LocalArtifact(bytes: Array(wanted.genconf.ipDetect.utf8)), as: "genconf/ip-detect",
      mode: 0o755)
    for (name, content) in wanted.genconf.others.sorted(by: { $0.key < $1.key }) {
      try await upload(LocalArtifact(bytes: content), as: "genconf/\(name)", mode: 0o644)
    }

    context.progress("dcos_generate_config.sh")
    let result = try await context.runWithProgress(
      .generate(request), on: node, timeout: context.limits.generate)
    let report = try GenerateReport(result, on: node.name)
    if let failure = report.failure(on: node.name) { throw failure }
    if let other = report.scripts.first(where: { $0.target != version.description }) {
      throw ForgeError(
        .refused, "installer version mismatch", on: "dcos.installer",
        observed: "the installer is for DC/OS \(other.target), dcos.version is \(version)",
        advice: "correct one of them and run `dcosforge up` again; no master or agent was changed",
        disposition: .final)
    }
    if !report.scripts.isEmpty { upgradeScripts.set(report.scripts) }
    return report.changed ? .changed("generated DC/OS \(version)") : .unchanged("already generated")
  }
}
