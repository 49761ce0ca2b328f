import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
import ForgeSupport

/// A step that stops the survivors of a lost majority of masters, and downloads the data of the one
/// with the newest intact ZooKeeper state.
struct SaveSurvivorStep: Step {
  let survivors: [NodeSpec]

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    var positions: [(master: NodeSpec, zxid: Int64)] = []
    for master in survivors {
      let report = try await context.report(of: .fenceSource, on: master)
      positions.append((master, Int64(report.note) ?? 0))
    }
    let backup = NodeBackup(context.spec, connections: context.connections)
    let directory = try BackupStep.createDirectory(context.forge)
    var failures: [String] = []
    for (master, _) in positions.sorted(by: { $0.zxid > $1.zxid }) {
      do throws(ForgeError) {
        let path = directory.map { "\($0)/\(master.name).tar.gz" }
        let archive = try await backup.saveOffline(master, to: path)
        let epoch = Restoration.epoch(atMilliseconds: context.forge.clock.wallMilliseconds)
        context.rebuild.withLock {
          $0.backup = archive
          $0.epoch = epoch
        }
        let saved = "saved the data of \(master.name)" + (path.map { " in \($0)" } ?? "")
        return .changed(([saved] + failures).joined(separator: "; "))
      } catch {
        // Only damaged data justifies falling back on a master with older data. A lost connection
        // does not.
        guard error.code == .backupCorrupt || error.code == .databaseDown else { throw error }
        failures.append(error.description)
      }
    }
    let names = survivors.map(\.name)
    throw ForgeError(
      .refused, "no surviving master has intact data", on: context.spec.name,
      observed: failures.joined(separator: "\n"),
      next: [
        .run(
          ["wipe", names, "--force"], to: "start with empty masters, for a restore",
          erasing: "the last copy of the masters' data")
      ], disposition: .final)
  }
}

/// A step that keeps a new master's databases from starting until it has the surviving master's
/// data, or that ends this rebuild of lost masters.
struct RebuildStateStep: Step {
  let master: NodeSpec
  let part: RestoreRequest.Part

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    _ = try await context.report(of: part, on: master)
    return .changed(part == .finish ? "rebuilt" : "its databases cannot start")
  }
}

/// A step that forces a new plan instead of creating a master whose pool could not be listed. The
/// pool's contents decide whether a majority of masters is lost.
struct ReplanStep: Step {
  let master: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    throw ForgeError(
      .refused, "its pool could not be listed for the plan", on: master.name.description,
      next: [.retry()], disposition: .replan)
  }
}
