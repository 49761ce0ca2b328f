import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeSupport

/// A step that is one part of the restore script, and reports it as `done`.
struct RestorePartStep: Step {
  let part: RestoreRequest.Part
  let node: NodeSpec
  let done: String

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    .changed(done + (try await context.restore(part, on: node)))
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
      return try await run(request, on: node, timeout: deadline.since(now))
    } catch {
      throw error.addingAdvice("then repeat this command")
    }
  }
}
