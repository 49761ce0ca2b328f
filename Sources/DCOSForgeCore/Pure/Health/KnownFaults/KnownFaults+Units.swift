import ForgeModel

/// The known faults of a systemd unit that is down.
extension KnownFaults {
  static let units: [KnownFault] = [
    down(
      .dockerStopped, "Docker is not running",
      "tasks that use the Docker containerizer cannot start",
      signs: [.init(.error, "Docker is not running")]),
    down(
      .dockerFails, "Docker fails to start", "its configuration, storage or containerd is broken"),
    down(
      .exhibitorDown, "Exhibitor or ZooKeeper is not running on a master",
      "a three-master ensemble tolerates one master down, but not two"),
    down(
      .mesosMasterDown, "the Mesos master is not running or not responding",
      "another master takes over as leader"),
    down(
      .mesosDNSDown, "Mesos-DNS is not running", ".mesos names do not resolve through this master"),
    down(
      .dnsForwarderDown, "dcos-net is not responding to DNS queries",
      "Mesos and most other units of the node cannot start without it"),
    down(.marathonNoLeader, "Marathon has no leader", "no app starts unless another master leads"),
    down(.jobsDown, "Metronome is not responding", "no job starts unless another master leads"),
    down(
      .routerDown, "Admin Router is not responding",
      "DC/OS's web interface and API cannot reach this node"),
    down(
      .agentDown, "the Mesos agent is not running or not responding",
      "after five minutes without a response, the masters give up on its tasks"),
    down(.unitDown, "a unit of DC/OS is not running", "the node's dcos.target wants it"),
  ]

  private static func down(
    _ code: FaultCode, _ title: String, _ remark: String, signs: [KnownFault.Sign] = []
  ) -> KnownFault {
    KnownFault(
      code.rawValue, title, signs: signs, cause: "the unit is stopped, failing or hung; " + remark,
      fix:
        "start a unit that is stopped, fix the error of one that fails, and restart one that "
        + "hangs; \(dcosforge: "diagnose") says which",
      command: .dcosforge("diagnose"), source: "systemd.service(5); DC/OS's unit files")
  }
}

extension KnownFault {
  /// Returns the fault with advice for the state of its unit. `condition` is nil for a unit that
  /// runs but does not answer. A fault with a more specific cause than a unit that is down keeps
  /// its own remedies, unless they contradict that state.
  package func advising(on unit: String, _ condition: UnitCondition?, of node: NodeHealth)
    -> KnownFault
  {
    let isGeneral = KnownFaults.units.contains { $0.id == id }
    let command = node.units.startCommand(for: unit, on: node.node)
    let start = Remedy.run(
      command, to: command.sideEffect.isEmpty ? "" : "start it" + command.sideEffect)
    let own = isGeneral ? [] : next.filter { $0.command?.restartsUnit != true }
    var fault = self
    if isGeneral || own != next {
      fault.command = .dcosforge(["logs", node.node, "--component", unit])
    }
    switch condition {
    case nil:
      guard isGeneral else { return self }
      let restart = AdvisedCommand.exec(["systemctl", "restart", unit], on: node.node)
      return advising(.run(restart, to: "restart it, as it hangs" + restart.sideEffect))
    case .stopped:
      fault = advising(start).advising(
        all: [start] + own, fix: "start it\(command.sideEffect): \(command)")
    case .failing, .starting:
      guard own.isEmpty else { return own == next ? self : fault.advising(all: own) }
      let reason =
        condition == .failing
        ? "systemd restarts \(unit) already, and it keeps failing"
        : "\(unit) does not finish starting"
      fault = fault.advising(all: [.fix(id, reason + ": fix the error in its journal")])
    case .failed where own.isEmpty:
      let mend = Remedy.fix(id, "if it fails again, fix the error in its journal")
      fault = fault.advising(
        all: [start, mend],
        fix: "start it again\(command.sideEffect): \(command: command); \(mend.text)")
    case .failed:
      fault = fault.advising(
        all: own + [start], fix: "\(fix); then start it\(command.sideEffect): \(command: command)")
    case .unloadable:
      let restore = "unmask \(unit), or copy its file from a node with the same role; then start it"
      fault = fault.advising(all: unit == NodeUnits.docker ? [.run("up")] : [.fix(id, restore)])
      fault.command = .exec(["systemctl", "status", unit], on: node.node)
    }
    return fault
  }
}

extension AdvisedCommand {
  /// The end of a clause that announces what the command stops, or an empty string.
  fileprivate var sideEffect: String {
    let stopsDocker = steps.contains {
      $0.contains(NodeUnits.docker) && ($0.contains("stop") || $0.contains("restart"))
    }
    return stopsDocker ? ", which stops Docker's containers" : ""
  }

  fileprivate var restartsUnit: Bool {
    steps.contains { $0.starts(with: ["systemctl", "restart"]) }
  }
}
