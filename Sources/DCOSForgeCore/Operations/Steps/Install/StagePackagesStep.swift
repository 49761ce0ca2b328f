import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that unpacks the DC/OS packages next to `/opt/mesosphere` for `dcos_install.sh` to
/// activate. It never fails a run, because the installation downloads them if necessary.
struct StagePackagesStep: Step {
  let node: NodeSpec
  let files: StepInput<ServedFiles>

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let report: StageReport
    do throws(ForgeError) {
      report = try await context.stagePackages(try files.get(), on: node)
    } catch {
      guard error.category != .interrupted else { throw error }
      report = StageReport(.failed, detail: error.summary + "\n" + error.observed)
    }
    return switch report.state {
    case .staged: .changed(report.detail)
    case .present: .unchanged("\(report.detail) already staged")
    case .skipped: .unchanged("not staged: \(report.detail)")
    case .failed:
      .unchanged("not staged", warnings: ["installing without staged packages: \(report.detail)"])
    }
  }
}

extension StepContext {
  func stagePackages(_ files: ServedFiles, on node: NodeSpec) async throws(ForgeError)
    -> StageReport
  {
    let task = StageRequest(url: blueprint.wanted.bootstrapURL, files)
    return try await run(task, on: node, timeout: limits.install, showsProgress: true)
  }
}
