import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeSupport

/// A step that stops a master's services. They stay stopped, even across a reboot, until
/// ``ResumeServicesStep`` runs.
struct StopServicesStep: Step {
  let master: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    .changed("services stopped" + (try await context.restore(.stop, on: master)))
  }
}

struct ReplaceDataStep: Step {
  let master: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    .changed("data replaced" + (try await context.restore(.replace, on: master)))
  }
}

/// A step that starts a master's services, once every master has the backup's data.
struct ResumeServicesStep: Step {
  let master: NodeSpec
  /// What the restored schedulers destroy or interrupt on the agents when they start.
  let losses: [Loss]

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    context.prompter.reset(master.name)
    context.promptMasters()
    return try await context.gate.incur(losses.filter { !$0.awaitsReturn }.map(\.key)) {
      () async throws(ForgeError) in
      .changed("services started" + (try await context.restore(.resume, on: master)))
    }
  }
}

/// A step that loads the IAM database or etcd's v2 keys through one master, which replicates them.
struct LoadDatabaseStep: Step {
  let part: RestoreRequest.Part

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    do throws(ForgeError) {
      let master = context.spec.nodes(.master)[0]
      context.promptMasters()
      return .changed("restored" + (try await context.restore(part, on: master)))
    } catch {
      // A failure to load the backup is marked as retryable, because the database may still be
      // starting.
      var error = error
      if error.category == .step { error.disposition = .retry }
      throw error
    }
  }
}

/// A step that sets the backup's quotas, weights and maintenance schedule in Mesos.
struct RestoreMesosStep: Step {
  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let saved = context.restoration.backup.settings
    let live = try await context.wait(
      timeout: ForgeError(.timeout, "timed out waiting for a leading Mesos master")
    ) { () -> PollResult<MesosSettings> in
      do throws(ForgeError) {
        return .done(try await context.mesos.settings())
      } catch {
        context.promptMasters()
        return .pending("waiting for a leading Mesos master", error)
      }
    }
    let changes = saved?.changes(to: live) ?? []
    for call in changes.flatMap(\.calls) {
      try await context.mesos.send(call, via: context.spec.nodes(.master)[0])
    }
    let done = changes.map(\.description).joined(separator: "; ")
    return changes.isEmpty
      ? .unchanged("Mesos's settings match the backup") : .changed(done.shortened(to: 600))
  }
}

/// A step that restarts Bouncer, Admin Router and Calico, which would keep using the replaced data.
struct RestartClientsStep: Step {
  let node: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    .changed("restarted" + (try await context.restore(.clients, on: node)))
  }
}

struct FinishRestoreStep: Step {
  let master: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    .changed("finished" + (try await context.restore(.finish, on: master)))
  }
}

extension StepContext {
  var restoration: Restoration {
    if case .restore(let given) = blueprint.request.action {
      given
    } else {
      rebuild.withLock(\.self)
    }
  }

  func restore(_ part: RestoreRequest.Part, on node: NodeSpec) async throws(ForgeError) -> String {
    let report = try await report(of: part, on: node)
    return (report.note.isEmpty ? "" : ": \(report.note)")
      + (report.kept.isEmpty ? "" : "; previous data in \(report.kept)")
  }

  func report(of part: RestoreRequest.Part, on node: NodeSpec, replacingOverlay: Bool = false)
    async throws(ForgeError)
    -> RestoreReport
  {
    do throws(ForgeError) {
      var request = restoration.request(part, on: node, of: spec)
      request.replacesOverlay = replacingOverlay
      let result = try await run(.restore(request), on: node, timeout: deadline.since(now))
      return try RestoreReport(result, on: node.name)
    } catch {
      throw error.addingAdvice("then repeat this command")
    }
  }
}
