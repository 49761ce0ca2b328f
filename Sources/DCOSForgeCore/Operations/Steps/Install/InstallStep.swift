import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that runs `dcos_install.sh` for the node's role.
struct InstallStep: Step {
  let node: NodeSpec
  let files: StepInput<ServedFiles>

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let installation = Installation(of: node, files: try files.get(), context)
    if context.blueprint.generation(node) > 1 {
      try await context.machines.record(.installerStarted, of: [node])
    }
    // Nothing else keeps tasks off a drained agent from its first second. One that has kept its
    // data disks must register, so that its volumes can be checked.
    let (maintenance, version) = (AgentMaintenance(agent: node), context.spec.dcos.version)
    var mustRegister = context.drains.awaitingReactivation.contains(node.name)
    if context.drains.records[node.name] != nil {
      mustRegister = try await context.machines.vm(of: node).metadata.isWipingSystemDisk
      if !mustRegister, !version.honorsMaintenance { try await maintenance.hold(context) }
    }
    // The installer does not end until each unit's first start has, which for Exhibitor in DC/OS
    // 2.2 is when ZooKeeper listens.
    context.prompter.reset(node.name)
    context.promptMasters(and: [node])
    let report = try await context.run(
      InstallRequest(installation), on: node, timeout: context.limits.install, showsProgress: true)
    // `drain` may have held the agent before it had DC/OS.
    if mustRegister { try await maintenance.release(context) }
    return report.changed ? .changed(report.summary) : .unchanged(report.summary)
  }
}

extension Installation {
  /// Creates a node's settings, with its hypervisor as the `host` attribute and the fault domain.
  init(of node: NodeSpec, files: ServedFiles, _ context: StepContext) {
    self = context.blueprint.installation(node, files: files)
    let host = node.existing == nil ? context.machines.placement[node.name] : node.name.description
    // The `host` attribute lets frameworks spread their tasks across hypervisors.
    if node.role.isAgent, !host.isEmpty, !attributes.contains(where: { $0.hasPrefix("host:") }) {
      attributes.append("host:\(host)")
    }
    if let region = context.spec.dcos.region {
      self.region = region
      zone = host.isEmpty ? region : host
    }
  }
}
