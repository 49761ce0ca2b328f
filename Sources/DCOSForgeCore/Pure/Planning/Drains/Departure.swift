package import ForgeModel
package import ForgeNodeProtocol

/// The terms on which a run takes an agent out of service.
package struct Departure: Hashable, Sendable {
  package let node: NodeName
  package let address: IPv4Address
  /// Whether the agent takes tasks again before the next ones go, as in a rolling restart.
  package var returns = true
  /// Whether it takes tasks again before the command ends.
  var isBackAtEnd = true
  /// Whether anything waits for its workloads before their tasks end.
  var isDrained = true
  /// Whether no other agent of its role stays in service, so that its tasks have nowhere to go.
  package var isLast = false
  /// Whether DC/OS can keep new tasks off the agent.
  package var canClose = true
  package var endsOnlyDocker = false
  /// Whether a member on it was ready when the plan was made.
  package var isServing = false
  /// Whether its persistent volumes are erased. Their tasks are then left running, because Marathon
  /// releases a volume only if its task ends as TASK_GONE_BY_OPERATOR (`InstanceUpdater.scala`).
  package var erasesVolumes = false
  /// Whether its persistent volumes may be gone after the run, while Marathon still waits for them.
  var losesVolumes = false

  package init(_ node: NodeName, at address: IPv4Address) {
    self.node = node
    self.address = address
  }

  package func ends(_ member: Workload.Member, of workload: Workload) -> Bool {
    member.address == address && member.condition != .ended
      && (workload.usesDocker || !endsOnlyDocker)
  }

  package func concerns(_ workload: Workload) -> Bool {
    workload.members.contains { ends($0, of: workload) }
  }
}
