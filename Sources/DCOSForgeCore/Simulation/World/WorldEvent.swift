package import ForgeModel
package import ForgeNodeProtocol
package import ForgePorts
import ForgeSupport

/// An event records a change in the simulated world, or an interaction with it.
package struct WorldEvent: Hashable, Sendable, CustomStringConvertible {
  package var moment: Moment
  package var kind: Kind

  package enum Kind: Hashable, Sendable {
    /// A run of dcosforge started. Runs are numbered from 1.
    case runStarted(Int)
    case runKilled(Int)
    /// An operation changed an object on a hypervisor. `verb` names the operation, such as
    /// `create-volume`.
    case hypervisor(verb: String, object: String)
    /// A hypervisor call failed because of an injected fault.
    case hypervisorFailed(verb: String, object: String)
    /// The node began to boot.
    case booting(NodeName)
    /// The node's sshd began to accept connections.
    case listening(NodeName)
    /// The node's VM powered off.
    case powerOff(NodeName)
    /// These volumes of the node were permanently lost by accident.
    case volumesLost(NodeName, [String])
    /// An SSH connection to the node was opened.
    case connected(NodeName)
    /// An SSH connection to the node was dropped.
    case dropped(NodeName)
    /// A file was uploaded to the node.
    case uploaded(NodeName, path: String)
    case taskStarted(NodeName, NodeTask)
    case taskFinished(NodeName, TaskKind, CommandResult.Status)
    /// A script of dcosforge changed something on the node. The string says what it changed.
    case changed(NodeName, String)
    /// DC/OS was stopped on the node for an upgrade.
    case upgrade(NodeName)
    /// The installation state of DC/OS on the node changed.
    case dcos(NodeName, DCOSState)
    /// The ZooKeeper ensemble's leader or its serving members changed.
    case ensemble(leader: NodeName?, serving: [NodeName])
    /// The node's Exhibitor polled the ensemble and saw a change. `serving` counts the members that
    /// it sees serving.
    case exhibitor(NodeName, serving: Int)
    /// The leading Mesos master changed.
    case mesosLeader(NodeName?)
    /// The agent registered with the Mesos leader.
    case registered(NodeName)
    /// The Mesos leader marked the agent as gone.
    case deregistered(NodeName)
    /// An injected fault occurred.
    case fault(Fault)
  }

  /// The description is one line with the virtual time in milliseconds and the event.
  package var description: String { "\(moment.sinceStart.wholeMilliseconds)ms \(kind.line)" }
}

extension WorldEvent.Kind {
  /// This one-line description is identical in every process, so it can be part of the trace's
  /// digest.
  var line: String {
    switch self {
    case .runStarted(let number): "run \(number) starts"
    case .runKilled(let number): "run \(number) is killed"
    case .hypervisor(let verb, let object): "hypervisor \(verb) \(object)"
    case .hypervisorFailed(let verb, let object): "hypervisor fails to \(verb) \(object)"
    case .booting(let node): "\(node) boots"
    case .listening(let node): "\(node) listens"
    case .powerOff(let node): "\(node) is off"
    case .volumesLost(let node, _): "\(node) loses its disks"
    case .connected(let node): "\(node) connected"
    case .dropped(let node): "\(node) connection lost"
    case .uploaded(let node, let path): "\(node) gets \(path)"
    case .taskStarted(let node, let task): "\(node) begins \(task.kind.rawValue)"
    case .taskFinished(let node, let kind, let status):
      "\(node) ends \(kind.rawValue) \(status.line)"
    case .changed(let node, let what): "\(node) changes \(what)"
    case .upgrade(let node): "\(node) DC/OS is upgraded"
    case .dcos(let node, let state): "\(node) DC/OS \(state.line)"
    case .ensemble(let leader, let serving):
      "ensemble leader \(leader?.description ?? "none") serving \(serving)"
    case .exhibitor(let node, let serving): "\(node) Exhibitor sees \(serving) serving"
    case .mesosLeader(let node): "Mesos leader \(node?.description ?? "none")"
    case .registered(let node): "\(node) registered"
    case .deregistered(let node): "\(node) deregistered"
    case .fault(let fault): "fault \(fault)"
    }
  }
}

extension CommandResult.Status {
  fileprivate var line: String {
    switch self {
    case .exited(let status): "status \(status)"
    case .signalled(let name): "signal \(name)"
    }
  }
}

extension DCOSState {
  fileprivate var line: String {
    switch self {
    case .absent: "absent"
    case .installing: "installing"
    case .installed(let role): "installed as \(role.rawValue)"
    case .broken(let detail): "broken: \(detail)"
    }
  }
}
