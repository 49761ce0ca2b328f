import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// A review of machines that dcosforge did not create, which may be in use for other work.
struct ExistingMachineReview {
  let spec: ClusterSpec
  let nodeStates: [NodeState]

  var inspectionRefusals: [ForgeError] {
    let owners = machinesByID
    return nodeStates.flatMap { nodeState -> [ForgeError] in
      guard let facts = nodeState.facts, let machine = facts.machine else { return [] }
      let name = nodeState.node.name
      var reasons: [Reason] = []
      if !spec.accepts(claim: machine.claim, of: name) {
        reasons.append(
          (
            "was not adopted as this node",
            machine.claim.isEmpty ? "\(AuthorizeReport.claimPath) not found" : machine.claim,
            .external(
              .provideFile, "pass a key that it accepts",
              command: .dcosforge("adopt --identity FILE"))
          ))
      }
      if let twin = owners[machine.id]?.first, twin.node.name != name, !facts.dcos.isFinished {
        reasons.append(
          (
            "has the same machine ID as \(twin.node.name)", machine.id,
            .external(
              .fixNode, "if it is a clone, give it a new ID, and reboot it",
              command: .exec(
                ["sh", "-c", "rm /etc/machine-id && systemd-machine-id-setup"], on: name))
          ))
      }
      if facts.dcos == .absent, facts.generated == nil {
        reasons += workloadConflicts(on: machine, nodeState)
      }
      return reasons.map {
        ForgeError(.refused, $0.summary, on: "\(name)", observed: $0.seen, next: [$0.next])
      }
    }
  }

  /// The machines by machine ID, with the installed ones first in each group.
  private var machinesByID: [String: [NodeState]] {
    let known = nodeStates.filter { $0.facts?.machine?.id.isEmpty == false }
    let ordered = [true, false].flatMap { runs in known.filter { $0.facts?.dcos.isFinished == runs }
    }
    return Dictionary(grouping: ordered) { $0.facts?.machine?.id ?? "" }
  }

  /// The warnings about installed machines that share a machine ID. They are not refused, because
  /// DC/OS runs on them and a new ID would need a reboot.
  var cloneWarnings: [String] {
    machinesByID.values.map { $0.filter { $0.facts?.dcos.isFinished == true } }
      .filter { $0.count > 1 }
      .map { "\($0.map(\.node.name.description).brief) have the same /etc/machine-id" }.sorted()
  }

  private typealias Reason = (summary: String, seen: String, next: Remedy)

  private func workloadConflicts(on machine: FactsReport.MachineRecord, _ nodeState: NodeState)
    -> [Reason]
  {
    let role = nodeState.node.role
    var reasons: [Reason] = []
    let containers = machine.containers.split(whereSeparator: \.isWhitespace)
      .filter { !$0.hasPrefix("dcosforge-") }
    if !containers.isEmpty, !nodeState.keepsSystemSetup {
      reasons.append(
        (
          "is running other containers", containers.joined(separator: ", "),
          .external(.fixNode, "stop them: the installation restarts Docker")
        ))
    }
    // Port 53 is ignored, because the `prerequisites` step frees it.
    let needed = RequiredPort.list(for: role, spec.dcos.version)
    let taken = ListeningSocket.parse(machine.sockets).filter { socket in
      if role == .bootstrap { return socket.port == spec.dcos.port }
      return socket.port != 53
        && needed.contains { $0.number == socket.port && $0.transports.contains(socket.transport) }
    }
    if !taken.isEmpty {
      reasons.append(
        (
          "has ports in use that DC/OS needs",
          Set(taken.map { "\($0.port) (\($0.program))" }).sorted().joined(separator: ", "),
          .external(.fixNode, "stop the processes listening on them")
        ))
    }
    return reasons
  }

  /// The reason why an imported cluster can be inspected but not managed, if any.
  var unsupportedRefusal: ForgeError? {
    guard spec.imported != nil else { return nil }
    if let unsupported = spec.unsupported { return unsupported }
    let origins = nodeStates.filter { $0.node.role != .bootstrap }.compactMap(\.facts?.machine).lazy
    let unsupported = origins.compactMap {
      ClusterSpec.unsupported(spec.name, isEnterprise: $0.isEnterprise ?? false, $0.provider ?? "")
    }
    return unsupported.first
  }

  var unadoptedRefusal: ForgeError? {
    let unclaimed = nodeStates.filter { $0.facts?.machine?.claim.isEmpty == true }
    guard spec.imported != nil, !unclaimed.isEmpty else { return nil }
    let names = unclaimed.prefix(5).map(\.node.name.description).joined(separator: ", ")
    return ForgeError(
      .refused, "\(unclaimed.count.of("node")) not adopted yet", on: spec.name,
      observed: names + (unclaimed.count > 5 ? ", …" : ""),
      next: [.run("adopt")], note: "it shows what it writes and asks first")
  }
}
