import Testing

@testable import ForgePlanning
@testable import ForgeTestBasics

@Suite(.limited(.cpu)) struct StepPageTests {
  private func text(_ nodes: StepRow.Nodes) -> String {
    switch nodes {
    case .bootstrap: "the bootstrap node"
    case .masters: "all masters"
    case .agents: "all agents"
    case .privateAgents: "all private agents"
    case .members: "all masters and agents"
    case .nodes: "all nodes"
    case .departed: "agents removed from the cluster file"
    }
  }

  private func text(_ waits: [StepRow.Wait]) -> String {
    waits.map { wait in
      switch wait {
      case .step(let kind): kind.rawValue
      case .all(let kind, of: let nodes): "\(kind.rawValue) of \(text(nodes))"
      case .some(_, of: _, let words): words
      case .rejoinGates: "the [rejoin gates](#guards)"
      case .everything(but: let kinds):
        "all steps except " + kinds.map(\.rawValue).joined(separator: ", ")
      }
    }.joined(separator: ", ")
  }

  private func text(_ row: StepRow) -> String {
    let extent =
      switch row.extent {
      case .once: "the cluster"
      case .eachHypervisor: "each hypervisor"
      case .each(let nodes): text(nodes).replacing("all ", with: "")
      }
    let after = row.after.isEmpty ? "" : "after \(text(row.after)), regardless of outcome"
    let waits = [text(row.requires), after].filter { !$0.isEmpty }.joined(separator: "; ")
    let inputs = row.inputs.map(\.rawValue).joined(separator: ", ")
    let data = inputs.isEmpty ? row.output.map { "→ \($0.rawValue)" } : "← \(inputs)"
    return "| \(row.kind.rawValue) | \(row.stage.rawValue) | \(extent) "
      + "| \(waits.isEmpty ? "–" : waits) | \(data ?? "–") |"
  }

  @Test func stepTableInArchitectureDocMatchesTheStepsDefinedInCode() throws {
    let head = "| step | stage | runs for | requires | data |\n|---|---|---|---|---|\n"
    let rows: [String] = StepCatalog.rows.map { text($0) }
    try GeneratedPage.expect(
      head + rows.joined(separator: "\n"), is: "steps", of: "docs/architecture.md")
  }
}
