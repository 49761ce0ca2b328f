import DCOSForgeCore
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgeReporting
import ForgeSSH
import ForgeState

/// Runs `up`, `wipe` and `repair` for an operator at a terminal.
struct TerminalDelegate: RunDelegate {
  let session: Session
  let view: RunView
  let confirmation: Confirmation

  func showRefusals(of plan: Plan) {
    Console.standard.printNote(PlanText(session.spec, plan).refusalLines.joined(separator: "\n"))
  }

  func confirmReimage(of vms: [String]) async throws(ForgeError) -> Bool {
    let snapshots = (try? await Snapshots(session.spec, context: view.context).list()) ?? []
    let lost = snapshots.filter(\.missing.isEmpty).map {
      "snapshot \($0.name) cannot be restored afterwards"
    }
    let list = (vms + lost).map { "  " + $0 }.joined(separator: "\n")
    try await confirmation.confirm(
      "These VMs will be recreated, and all data on their disks will be lost:\n\(list)",
      session.spec)
    return !confirmation.yes
  }

  func renewKeys(past generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys {
    try session.folder.retire(generations)
    return try session.folder.keys(for: session.spec).all
  }

  func supervise(_ run: @escaping Run) async throws -> RunReport { try await view.run(run) }
}
