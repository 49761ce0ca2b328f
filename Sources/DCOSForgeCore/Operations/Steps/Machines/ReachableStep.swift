import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeRedaction
import ForgeSupport

/// A step that waits for an SSH login with the expected host key and for cloud-init, and then
/// updates the node's access.
struct ReachableStep: Step {
  let node: NodeSpec
  /// Whether the node is installed according to its VM's metadata, which this step verifies.
  var isAssumedInstalled = false

  private static let loginInterval = PollInterval.backoff(
    from: .milliseconds(250), upTo: .seconds(2))
  /// A timeout shorter than a VM's, because an existing machine does not need to boot.
  private static let existingMachineTimeout = Duration.seconds(60)
  /// The time before the step's deadline that is reserved for reading the VM's console.
  private static let consoleReadReserve = Duration.seconds(2)
  /// The wait for Docker, which starts about a minute after sshd and cloud-init under emulation.
  private static let dockerTimeout = Duration.seconds(120)
  /// The wait for nginx to listen after Docker reports its container as running.
  private static let nginxTimeout = Duration.seconds(10)

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let started = context.now
    let context = node.existing == nil ? context : context.limited(to: Self.existingMachineTimeout)
    var difference: String?
    let outcome = try await waitForBoot(context) { () async throws(ForgeError) in
      try await context.machines.updateMetadata(of: [node]) { (metadata) throws(ForgeError) in
        if metadata.has(.verification) {
          metadata.parts[.hostKey] = context.blueprint.metadata(node).parts[.hostKey]
        }
        try metadata.apply(.loggedIn)
      }
      if isAssumedInstalled { difference = try await findDifference(context) }
    }
    if let difference {
      throw ForgeError(
        .step, "differs from the cluster file", on: node.name.description, observed: difference,
        next: [.run("up", to: "apply the changes")], disposition: .replan)
    }
    // For an existing machine, the run is planned again, because such a machine may be changed only
    // by a plan that has inspected it.
    guard node.existing == nil else {
      throw ForgeError(
        .unreachable, "became reachable after planning", on: node.name.description,
        next: [.run("up")], disposition: .replan)
    }
    let text = "reachable after \(context.now.since(started).brief)"
    return outcome.change.map { .changed("\(text); \($0)", warnings: outcome.warnings) }
      ?? .unchanged(text, warnings: outcome.warnings)
  }

  private func findDifference(_ context: StepContext) async throws(ForgeError) -> String? {
    // The VM's CPU or memory size may still differ from the cluster file, because a VM that was
    // only paused, saved or disconnected has not rebooted.
    let vm = try await context.machines.vm(of: node)
    if let change = context.blueprint.transition(node, among: [vm.record]).appliedChanges.first {
      return change.description
    }
    let facts = try await factsAfterBoot(context)
    // A change of the agent's Mesos attributes that shows in the VM's metadata is already in the
    // plan, so only other attribute changes are reported.
    if vm.metadata.parts[.attributes] == context.blueprint.metadata(node).parts[.attributes],
      let record = facts.attributes,
      AttributeUpdate(record, of: node, vm: vm.record, in: context.spec).isDue
    {
      return "to apply: attributes"
    }
    return context.blueprint.difference(on: node, facts)
      ?? context.blueprint.unplannedSetting(facts)
  }

  /// Reads a booted node's facts. On the bootstrap node it waits for Docker and nginx, because only
  /// then do the facts show whether the install files are served.
  private func factsAfterBoot(_ context: StepContext) async throws(ForgeError) -> FactsReport {
    let request = context.blueprint.factsRequest(node)
    let limit = context.now.advanced(
      by: min(Self.dockerTimeout, context.deadline.since(context.now) / 2))
    var awaitsDocker = true
    var end = limit
    return try await context.forge.poll(until: context.deadline, every: .fixed(.seconds(2))) {
      () async throws(ForgeError) -> PollResult<FactsReport> in
      let facts = try await context.run(
        request, on: node, timeout: context.deadline.since(context.now))
      let docker = facts.prerequisites.first { $0.needsFix && $0.item == "docker:service" }
      if awaitsDocker, docker == nil {
        awaitsDocker = false
        end = min(limit, context.now.advanced(by: Self.nginxTimeout))
      }
      guard node.role == .bootstrap, facts.served == nil, context.now < end else {
        return .done(facts)
      }
      let awaited = awaitsDocker ? "Docker" : "nginx"
      context.progress("waiting for \(awaited)")
      let detail = docker?.detail ?? "install files are not being served"
      return .pending(
        detail,
        ForgeError(
          .timeout, "timed out waiting for \(awaited)", on: node.name.description, observed: detail)
      )
    }
  }

  /// Logs in, waits for cloud-init, updates the node's access and calls `then`, repeating all of it
  /// after a transient error. Returns what the update has changed.
  func waitForBoot(
    _ context: StepContext, then: () async throws(ForgeError) -> Void = {}
  ) async throws(ForgeError) -> StepOutcome {
    // The time reserved for reading the VM's console is at most a tenth of the remaining time, so
    // that most of a short timeout is available for the login.
    let reserve = min(Self.consoleReadReserve, context.deadline.since(context.now) / 10)
    let end = context.deadline.advanced(by: .zero - reserve)
    var last: ForgeError?
    var watch = BootWatch(node, context)
    var outcomes: [StepOutcome] = []
    do throws(ForgeError) {
      let cloudInit: CloudInitReport = try await context.forge.poll(
        until: end, every: Self.loginInterval
      ) {
        do throws(ForgeError) {
          _ = try await context.connections.connection(
            to: node, timeout: min(context.connections.connectTimeout, end.since(context.now)))
          let report = try await context.run(
            CloudInitRequest(for: node), on: node, timeout: context.deadline.since(context.now))
          outcomes += try await context.updateAccess(of: node)
          context.gate.noteAwaited(node.name)
          try await then()
          return .done(report)
        } catch {
          guard error.disposition == .retry else { return .failed(error) }
          // An attempt that the deadline interrupted has a less informative error than the previous
          // attempt.
          if context.now >= end, let last { return .failed(last) }
          last = error
          if let failure = await watch.failure() { return .failed(failure) }
          let status = error.observed.isEmpty ? error.summary : error.observed
          context.progress(status)
          return .pending(status, error)
        }
      }
      let changes = outcomes.compactMap(\.change).joined(separator: "; ")
      let warnings = cloudInit.warnings.map(Redaction().text) + outcomes.flatMap(\.warnings)
      return changes.isEmpty
        ? .unchanged("booted", warnings: warnings) : .changed(changes, warnings: warnings)
    } catch {
      if error.category != .interrupted { context.gate.noteAwaited(node.name) }
      var error = error.disposition == .retry ? await timeout(after: error, context) : error
      if [.timeout, .unreachable, .step].contains(error.category), error.code != .bootFailed,
        (try? await context.machines.findVM(of: node.name))?.metadata.hasCompletedFirstBoot == false
      {
        error.next.append(.discardFirstBoot("\(node.name)"))
        if error.code == .loginRefused { error.code = .firstLoginFailed }
      }
      throw error
    }
  }

  private func timeout(after last: ForgeError, _ context: StepContext) async -> ForgeError {
    let cause = [last.summary, last.observed].filter { !$0.isEmpty }.joined(separator: ": ")
    guard node.existing == nil else {
      return ForgeError(
        .timeout, "cannot log in to the existing machine", on: node.name.description,
        observed: cause,
        next: [
          .external(
            .fixNode,
            node.existing?.login != nil || last.code == .sshThrottled
              ? last.advice
              : "check that it is running; \(dcosforge: "adopt --identity FILE") authorizes the "
                + "cluster's SSH key")
        ], disposition: .final, code: last.code)
    }
    let hypervisors = context.forge.hypervisors
    let domains = try? await hypervisors.domains()
    let own = context.blueprint.identity.domain(of: node.name, among: domains ?? [])
    let console = await hypervisors.consoleTail(of: own?.record, lines: 5)
    let isNodeSilent = (last.code ?? .nodeSilent) == .nodeSilent
    return ForgeError(
      .timeout, "timed out after \(context.limits.boot.brief) waiting for SSH",
      on: node.name.description,
      observed: cause + (console.isEmpty ? "" : "\nlast console output:\n" + console),
      next: isNodeSilent ? [.run("diagnose", to: "find the cause")] : [],
      note: last.code == .loginSlow || last.code == .sshThrottled
        ? last.advice : "limits.boot in the cluster file sets this timeout", disposition: .final,
      code: last.code ?? .nodeSilent)
  }
}
