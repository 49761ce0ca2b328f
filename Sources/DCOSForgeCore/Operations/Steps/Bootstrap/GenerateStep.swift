import ForgeClusterAccess
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts

/// A step that uploads `genconf/` to the bootstrap node and runs `dcos_generate_config.sh`.
struct GenerateStep: Step {
  let node: NodeSpec
  /// The nodes whose running configuration an installer from `recover-installer` must reproduce.
  let referenceNodes: [NodeSpec]
  /// The installed DC/OS versions, each of which gets an upgrade script.
  let upgradesFrom: [DCOSVersion]
  let upgradeScripts: StepOutput<[UpgradeScript]>

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let wanted = context.blueprint.wanted
    let version = context.spec.dcos.version
    var request = context.blueprint.generation
    request.releases = upgradesFrom
    func upload(_ file: LocalArtifact, as name: String, mode: UInt16) async throws(ForgeError) {
      try await context.upload(file, to: "\(request.directory)/\(name)", mode: mode, on: node)
    }
    let running = try await proof(context)
    if let (proof, witness) = running {
      request.proof = proof.request
      try await self.upload(proof, of: witness, to: request.directory, context)
    }
    try await upload(
      LocalArtifact(bytes: wanted.genconf.config), as: "genconf/config.yaml", mode: 0o600)
    try await upload(
      LocalArtifact(bytes: Array(wanted.genconf.ipDetect.utf8)), as: "genconf/ip-detect",
      mode: 0o755)
    for (name, content) in wanted.genconf.others.sorted(by: { $0.key < $1.key }) {
      try await upload(LocalArtifact(bytes: content), as: "genconf/\(name)", mode: 0o644)
    }

    context.progress("dcos_generate_config.sh")
    let report = try await context.run(
      request, on: node, timeout: context.limits.generate, showsProgress: true)
    if let (proof, witness) = running, let output = report.verificationFailure {
      throw ForgeError(
        .refused, "the recovered installer does not reproduce the running configuration",
        on: "dcos.installer", observed: "\(witness.name): \(proof.request.id)\n\(output)",
        next: [
          .external(
            .provideFile,
            "recover it from this cluster with \(dcosforge: "recover-installer"), or compare "
              + "/opt/mesosphere/etc/expanded.config.json with that of the package dcos-config in "
              + "\(request.directory)/\(proof.request.root) on \(node.name); "
              + "nothing was installed or upgraded")
        ],
        disposition: .final)
    }
    if let failure = report.failure(on: node.name) { throw failure }
    if let other = report.scripts.first(where: { $0.target != version.description }) {
      throw ForgeError(
        .refused, "installer version mismatch", on: "dcos.installer",
        observed: "the installer is for DC/OS \(other.target), dcos.version is \(version)",
        next: [
          .edit(
            "correct one of them and run \(dcosforge: "up") again; no master or agent was changed")
        ],
        disposition: .final)
    }
    if !report.scripts.isEmpty { upgradeScripts.set(report.scripts) }
    return report.changed ? .changed("generated DC/OS \(version)") : .unchanged("already generated")
  }

  /// Returns the configuration that most `referenceNodes` run, so that a manual edit is outvoted,
  /// and a node that runs it. Nil means that no node runs the wanted DC/OS version: the cluster is
  /// new, or the installer was recovered from another cluster.
  private func proof(
    _ context: StepContext
  ) async throws(ForgeError) -> (proof: InstallerVerification, witness: NodeSpec)? {
    let readings = await context.connections.describe(referenceNodes)
    var found: [(proof: InstallerVerification, witness: NodeSpec)] = []
    var failure: ForgeError?
    for witness in referenceNodes {
      do throws(ForgeError) {
        guard let own = try readings[witness.name]?.get(), own.dcos.isFinished,
          own.active.version == context.spec.dcos.version
        else { continue }
        found.append((try InstallerVerification(own, of: witness.name), witness))
      } catch {
        failure = error
      }
    }
    if found.isEmpty, let failure { throw failure }
    func votes(_ proof: InstallerVerification) -> Int { found.count { $0.proof == proof } }
    return found.max { votes($0.proof) < votes($1.proof) }
  }

  private func upload(
    _ proof: InstallerVerification, of witness: NodeSpec, to directory: String,
    _ context: StepContext
  ) async throws(ForgeError) {
    var files = proof.files
    for (path, source) in proof.checkPrograms.sorted(by: { $0.key < $1.key }) {
      files[path] = try await context.connections.with(witness) {
        (connection) async throws(ForgeError) in
        try await connection.download(
          source, limit: ActiveConfiguration.checkProgramLimit, timeout: context.limits.transfer)
      }
    }
    for (path, content) in files.sorted(by: { $0.key < $1.key }) {
      try await context.upload(
        LocalArtifact(bytes: content), to: "\(directory)/\(proof.request.root)/\(path)",
        mode: 0o600,
        on: node)
    }
  }
}
