package import ForgeModel
import ForgeNodeProtocol

extension Plan {
  /// The nodes that the plan shuts down or reboots, and whose disks it does not discard.
  package var interruptedNodes: Set<NodeName> {
    let stopping = steps.filter { step in
      if case .stop(_, mode: .immediate) = step.action { return false }
      return [.stop, .restart, .machine, .systemDiskWipe].contains(step.id.kind)
        && step.losses.contains { $0.key.kind == .powerOff }
    }
    return Set(stopping.compactMap(\.id.node))
  }
}

extension Guards {
  /// The refusal to take a node down under an operator's program. A repeated `restart --run` is
  /// exempt from its own command, because it waits for that.
  var runningProgramRefusal: ForgeError? {
    guard !observed.runningPrograms.isEmpty else { return nil }
    let request = inventory.request
    for node in plan.interruptedNodes.sorted() {
      let own = inventory.vm(of: node).flatMap {
        request.patch.record(in: $0.metadata, during: observed.time...observed.time)
      }.map { OperatorProgram(.command, id: $0.id) }
      guard let program = observed.runningPrograms[node]?.first(where: { $0 != own }) else {
        continue
      }
      var refusal = program.stillRunning(on: node)
      refusal.summary = "cannot be shut down: " + refusal.summary
      return refusal
    }
    return nil
  }
}
