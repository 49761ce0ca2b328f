import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeSupport

/// A step that builds a prepared layer on a temporary VM with the node's name and address. The VM's
/// metadata marks it as temporary from the start, so after any interruption the next step or run
/// replaces it with the node's real VM.
struct PreparedLayerStep: Step {
  let node: NodeSpec
  let isStaged: Bool
  let files: StepInput<ServedFiles>
  /// The nodes whose temporary VM has received the prerequisites in this run.
  let readyBuilders: Locked<Set<NodeName>>

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    do throws(ForgeError) {
      let layer = context.blueprint.layer(node, staged: isStaged)
      // Only one attempt may use the temporary VM that `layer-builder` prepared, because a later
      // attempt cannot know how far the earlier one got in sealing the layer.
      let isReady = readyBuilders.withLock { $0.remove(node.name) != nil }
      if !isReady, let outcome = try await prepareBuilder(of: layer, context) { return outcome }
      guard context.id.kind == .layerBuilder else { return try await seal(layer, context) }
      readyBuilders.withLock { _ = $0.insert(node.name) }
      return .changed("has the prerequisites")
    } catch {
      guard error.category != .interrupted else { throw error }
      throw error.addingAdvice(
        "VMs use the base image instead; --no-prepared-layer skips this step")
    }
  }

  /// Creates the temporary VM with the prerequisites and returns nil, or returns the step's outcome
  /// if the layer must not be built.
  private func prepareBuilder(
    of layer: PreparedLayer, _ context: StepContext
  ) async throws(ForgeError) -> StepOutcome? {
    let machines = context.machines
    // An earlier attempt may have succeeded despite reporting an error, and the layer that it built
    // may already back other disks.
    if layer.isSealed(among: try await machines.volumes(on: try machines.hypervisor(of: node))) {
      return .unchanged("\(layer.disk.name) already exists")
    }
    switch context.blueprint.transition(node, among: try await context.forge.hypervisors.domains())
    {
    case .create: break
    case .remake(let record, _): try await machines.deleteUnfinished(record, of: node)
    case .keep, .start, .restart, .replace, .changed, .foreign: throw .stalePlan(on: node.name)
    }
    let builder = layer.builder(inPlaceOf: try await machines.definition(of: node), of: node)
    // A disk still names this layer, although the layer or the `.sealed` file that marks it as
    // complete was deleted. A rebuilt layer would have different blocks and would corrupt that
    // disk.
    if let disk = try await context.gate.overlays(of: volume(layer.disk.name, context)).first {
      return .unchanged(
        "VMs use the base image",
        warnings: [
          "\(layer.disk.name) or its .sealed marker is missing, and it backs \(disk.fileName), "
            + "so it is not rebuilt"
        ])
    }
    try await delete(layer.disk.name, context)
    try await machines.create(builder, disk: layer.disk, for: node, progress: context.progress)
    context.progress("booting")
    _ = try await ReachableStep(node: node).waitForBoot(context.limited(to: context.limits.boot))
    _ = try await PrerequisitesStep(node: node).run(context)
    return nil
  }

  private func seal(
    _ layer: PreparedLayer, _ context: StepContext
  ) async throws(ForgeError) -> StepOutcome {
    let machines = context.machines
    let hypervisor = try machines.hypervisor(of: node)
    let warnings = isStaged ? try await stage(context) : []
    context.progress("sealing")
    try await context.run(SealRequest(), on: node, timeout: context.limits.boot)
    await context.connections.close(node.name)
    try await waitForPowerOff(on: hypervisor, context.limited(to: context.limits.boot))
    machines.inventory.invalidate(node.name)
    try await context.gate.undefine(try await machines.vm(of: node).record)
    try await hypervisor.createVolume(layer.seal, in: context.blueprint.identity.poolName)
    return .changed(layer.disk.name, warnings: warnings)
  }

  /// Unpacks the DC/OS packages, and returns any warnings. A failure is retried once, because a
  /// layer is never rebuilt just to add the packages.
  private func stage(_ context: StepContext) async throws(ForgeError) -> [String] {
    let files = try files.get()
    var report = try await context.stagePackages(files, on: node)
    if report.state == .failed { report = try await context.stagePackages(files, on: node) }
    return [.staged, .present].contains(report.state)
      ? [] : ["the layer has no staged packages, so each node unpacks its own: \(report.detail)"]
  }

  /// Deletes a layer, its `.sealed` marker first, so that no disk is created on a partial layer.
  private func delete(_ disk: String, _ context: StepContext) async throws(ForgeError) {
    for name in PreparedLayer.volumes(of: disk).reversed() {
      try await context.gate.erase(volume(name, context))
    }
  }

  private func volume(_ name: String, _ context: StepContext) -> VolumeID {
    VolumeID(
      name, in: context.blueprint.identity.poolName, on: context.machines.placement[node.name])
  }

  private func waitForPowerOff(
    on hypervisor: any Hypervisor, _ context: StepContext
  ) async throws(ForgeError) {
    let uuid = context.blueprint.identity.domainUUID(
      node.name, generation: context.blueprint.generation(node))
    try await context.forge.poll(until: context.deadline, every: .atLeast(.milliseconds(250))) {
      () async throws(ForgeError) -> PollResult<Void> in
      let state = try await hypervisor.domains().first { $0.uuid == uuid }?.state
      if state == .shutoff { return .done(()) }
      let status = "the domain is \(state?.rawValue ?? "gone")"
      return .pending(
        status,
        ForgeError(
          .timeout, "did not power off", on: node.name.description, observed: status,
          disposition: .final))
    }
  }
}
