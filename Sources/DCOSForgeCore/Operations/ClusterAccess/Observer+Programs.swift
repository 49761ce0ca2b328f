package import ForgeModel
package import ForgeNodeProtocol
import ForgePlanning

extension Observer {
  /// Returns the operator's programs that still run. A node that refuses a login is left out,
  /// because a reboot may be what it needs.
  package func runningPrograms(on names: Set<NodeName>) async -> [NodeName: [OperatorProgram]] {
    let nodes = blueprint.wanted.spec.nodes.filter { names.contains($0.name) }
    let answers = await connections.visit(nodes) {
      (node) async throws(ForgeError) -> [OperatorProgram] in
      _ = try await connections.connection(to: node, timeout: Self.briefLoginTimeout)
      do throws(ForgeError) {
        return try await connections.run(ProgramsRequest(), on: node)
      } catch {
        guard error.category == .unreachable else { throw error }
        return try await connections.run(ProgramsRequest(), on: node)
      }
    }
    var programs: [NodeName: [OperatorProgram]] = [:]
    for case (let node, .success(let running)) in zip(nodes, answers) where !running.isEmpty {
      programs[node.name] = running
    }
    return programs
  }
}
