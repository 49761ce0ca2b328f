package import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol
package import ForgePorts
import ForgeSupport

/// A change in the simulated world, or an interaction with it.
package struct WorldEvent: Equatable, Sendable, CustomStringConvertible {
  package var moment: Moment
  package var kind: Kind

  package enum Kind: Equatable, Sendable {
    /// The start of a run. Runs are numbered from 1.
    case runStarted(Int)
    case runKilled(Int)
    /// A change of an object on a hypervisor, by an operation such as `create-volume`.
    case hypervisor(verb: String, object: String)
    /// A hypervisor call that failed because of an injected fault.
    case hypervisorFailed(verb: String, object: String)
    case booting(NodeName)
    /// The start of the node's sshd.
    case listening(NodeName)
    case powerOff(NodeName)
    /// The accidental and permanent loss of these volumes.
    case volumesLost(NodeName, [String])
    case connected(NodeName)
    case dropped(NodeName)
    case uploaded(NodeName, path: String)
    case taskStarted(NodeName, any NodeTask)
    case taskFinished(NodeName, task: String, CommandResult.Status)
    /// A change that a script made on the node, and what it changed.
    case changed(NodeName, String)
    /// The stop of DC/OS for an upgrade.
    case upgrade(NodeName)
    case dcos(NodeName, DCOSState)
    case ensemble(leader: NodeName?, serving: [NodeName])
    /// A poll by the node's Exhibitor that saw a change, and the number of members serving.
    case exhibitor(NodeName, serving: Int)
    case prompted(NodeName, StartupPrompt)
    case mesosLeader(NodeName?)
    case registered(NodeName)
    /// An agent that the Mesos leader marked as gone.
    case deregistered(NodeName)
    case fault(Fault)
  }

  package var description: String { "\(moment.sinceStart.wholeMilliseconds)ms \(kind.line)" }
}

extension WorldEvent.Kind {
  package static func == (first: Self, second: Self) -> Bool { first.line == second.line }

  /// A line that is identical in every process, so that it can be part of the trace's digest.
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
    case .taskStarted(let node, let task): "\(node) begins \(type(of: task).name)"
    case .taskFinished(let node, let task, let status): "\(node) ends \(task) \(status.line)"
    case .changed(let node, let what): "\(node) changes \(what)"
    case .upgrade(let node): "\(node) DC/OS is upgraded"
    case .dcos(let node, let state): "\(node) DC/OS \(state.line)"
    case .ensemble(let leader, let serving):
      "ensemble leader \(leader?.description ?? "none") serving \(serving)"
    case .exhibitor(let node, let serving): "\(node) Exhibitor sees \(serving) serving"
    case .prompted(let node, let prompt): "\(node) \(prompt.summary)"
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
