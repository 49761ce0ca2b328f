import ForgePorts
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// Stops a master's services and puts the staged data in place; they stay stopped, even across a
/// reboot, until ``ResumeServicesStep``.
struct ReplaceDataStep: Step {
  let master: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    .changed("services stopped, data replaced" + (try await context.restore(.replace, on: master)))
  }
}

/// Starts a master's services, once every master has the data of the backup.
struct ResumeServicesStep: Step {
  let master: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    .changed("services started" + (try await context.restore(.resume, on: master)))
  }
}

/// Restores the IAM database through one master; CockroachDB replicates it.
struct RestoreUsersStep: Step {
  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    do throws(ForgeError) {
      let master = context.spec.nodes(.master)[0]
      return .changed("restored" + (try await context.restore(.users, on: master)))
    } catch {
      // CockroachDB may still be starting.
      var error = error
      if error.category == .step { error.disposition = .retry }
      throw error
    }
  }
}

extension StepContext {
  /// Runs one part of a restore; returns a clause that names the replaced data, if any.
  func restore(_ part: RestoreRequest.Part, on master: NodeSpec) async throws(ForgeError) -> String
  {
    do throws(ForgeError) {
      let request = RestoreRequest(part, on: master, of: spec)
      let result = try await run(.restore(request), on: master, timeout: deadline.since(now))
      let kept = try RestoreReport(result, on: master.name).kept
      return kept.isEmpty ? "" : "; previous data in \(kept)"
    } catch {
      throw error.addingAdvice("then run `dcosforge restore` again")
    }
  }
}
