package import ForgeModel
package import ForgeNodeProtocol
import ForgeSupport

/// The table of each agent's free resources. A task needs all of its own on one agent.
package struct CapacityText: Sendable {
  package let lines: [String]

  package init(_ spec: ClusterSpec, _ agents: [AgentCapacity]) {
    let names = NodeNames(spec)
    var table = Table(
      header: ["AGENT", "ACTIVE", "FREE CPU", "FREE MEM", "FREE DISK"], rightAligned: 2..<5)
    for agent in agents {
      let amounts = [agent.cpus, agent.memory, agent.disk].map { amount in
        amount.map { "\(Self.number($0.free)) of \(Self.number($0.total))" } ?? "?"
      }
      let name = names[agent.ip]?.description ?? agent.ip.printable
      table.add([name, agent.isActive ? "True" : "False"] + amounts)
    }
    lines = agents.isEmpty ? ["No agent has registered yet."] : table.lines
  }

  private static func number(_ value: Double) -> String {
    Int(exactly: value).map { String($0) } ?? String(value)
  }
}
