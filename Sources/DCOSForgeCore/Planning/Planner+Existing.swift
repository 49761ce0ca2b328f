import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol

/// Machines that dcosforge did not make may do other work: they are looked at before they change.
extension Planner {
  /// What the existing machines say against their use.
  func inspectionRefusals(_ situations: [Situation]) -> [ForgeError] {
    var owners: [String: NodeName] = [:]
    return situations.flatMap { situation -> [ForgeError] in
      guard let facts = situation.facts, let machine = facts.machine else { return [] }
      let name = situation.node.name
      var reasons: [Reason] = []
      if machine.claim != spec.claim(of: name) {
        reasons.append(
          (
            "was not adopted as this node",
            machine.claim.isEmpty ? "\(AuthorizeReport.claimPath) not found" : machine.claim,
            "dcosforge adopt --identity FILE"
          ))
      }
      if !machine.id.isEmpty, let twin = owners.updateValue(name, forKey: machine.id) {
        reasons.append(
          (
            "has the same machine ID as \(twin)", machine.id,
            "if it is a clone: rm /etc/machine-id; systemd-machine-id-setup; reboot"
          ))
      }
      if facts.dcos == .absent, facts.generated == nil {
        reasons += otherWork(on: machine, situation)
      }
      return reasons.map {
        ForgeError(.refused, $0.summary, on: "\(name)", observed: $0.seen, advice: $0.advice)
      }
    }
  }

  private typealias Reason = (summary: String, seen: String, advice: String)

  private func otherWork(on machine: FactsReport.MachineRecord, _ situation: Situation) -> [Reason]
  {
    let role = situation.node.role
    var reasons: [Reason] = []
    let containers = machine.containers.split(whereSeparator: \.isWhitespace)
      .filter { !$0.hasPrefix("dcosforge-") }
    if !containers.isEmpty, !keepsSystem(situation) {
      reasons.append(
        (
          "is running other containers", containers.joined(separator: ", "),
          "stop them: the installation restarts Docker"
        ))
    }
    // The prerequisites free port 53.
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
          "stop the processes listening on them"
        ))
    }
    return reasons
  }
}
