import ArgumentParser
import ForgeClusterAccess
import ForgeEngine
import ForgeFiles
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeReporting
import ForgeWorkflows

struct DryRun: ParsableArguments {
  @Flag(
    name: .customLong("dry-run"), help: "Print the plan, and change nothing in the cluster.")
  var isOn = false
}

extension Session {
  /// Prints the plan that `body` returns, with the safety checks of ``locked(_:_:policy:_:)`` but
  /// without taking a lock or creating keys.
  func dryRun(_ command: Command, as output: OutputFormat, _ body: (Session) async throws -> Plan)
    async throws
  {
    var session = self
    let plan: Plan
    do {
      if command.leasePolicy.skipsUnreachable {
        session.unreachable = try await unreachableHosts()
      }
      try await session.checkBuiltInCluster()
      session = try await session.withMissingKeys(session.checkOwnership(for: command))
      await session.warnOfUnfinishedWipes()
      plan = try await body(session)
    } catch let error as ForgeError where error.category == .refused {
      plan = Plan(refusing: error)
    }
    try show(plan, of: command.rawValue, as: output)
  }

  /// Prints the plan for a request that needs no input files, such as the image or the installer.
  func dryRun(_ request: Request, as output: OutputFormat) async throws {
    try await dryRun(request.command, as: output) { try await $0.plan(request) }
  }

  func plan(_ request: Request) async throws -> Plan {
    try await workflow(request, context()).plan()
  }

  func workflow(_ request: Request, _ context: ForgeContext) async -> Workflow {
    var wanted = WantedCluster(spec: spec, keys: keys)
    wanted.workstation = await Workstation.current(for: wanted.spec)
    return Workflow(request, wanted, context: context)
  }

  /// Returns the unreachable hypervisors that a run would skip, by name. The result is empty if
  /// none is reachable, because a run needs at least one.
  func unreachableHosts() async throws -> [String: ForgeError] {
    guard spec.hypervisors.count > 1 else { return [:] }
    let answers = try await context().hypervisors.onEach {
      (_, hypervisor) async throws(ForgeError) in
      try await hypervisor.host()
    }
    var errors: [String: ForgeError] = [:]
    for case (let name, .failure(let error)) in answers where error.needs(.startHypervisor) {
      errors[name] = error
    }
    return errors.count < answers.count ? errors : [:]
  }

  /// Prints the plan, and throws an exit code if it is refused, is incomplete or has changes.
  func show(_ plan: Plan, of command: String, as output: OutputFormat) throws {
    try output.print(PlanResult(spec, plan, of: command, estimate: estimate(plan)))
    if !plan.refusals.isEmpty { throw ExitCode(ExitStatus.refused.rawValue) }
    if !plan.unseen.isEmpty || plan.skipped != nil {
      throw ExitCode(ExitStatus.unreachable.rawValue)
    }
    if plan.hasChanges { throw ExitCode(ExitStatus.changes.rawValue) }
  }
}
