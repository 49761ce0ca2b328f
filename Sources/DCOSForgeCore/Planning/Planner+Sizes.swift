import ForgeModel

extension Planner {
  /// About VMs that get a size at which DC/OS is known to fail.
  func sizeWarnings(_ situations: [Situation]) -> [String] {
    let nodes = situations.filter { situation in
      situation.transition == .create && !situation.returns && !wiping.contains(situation.node.name)
        || (resizes || situation.transition.needsImage)
          && situation.vm.map { hasOtherSize(situation.node, than: $0.mark) } == true
    }.map(\.node)
    let findings = [
      (
        nodes.filter(\.hasLittleMemory),
        "less than 8GiB of memory is too little for ZooKeeper and Marathon"
      ),
      (nodes.filter(\.hasSingleVCPU), "dcos-net is known to fail with only one vCPU"),
    ]
    return findings.filter { !$0.0.isEmpty }.map { "\($0.map(\.name.description).brief): \($1)" }
  }

  private func hasOtherSize(_ node: NodeSpec, than mark: OwnershipMark) -> Bool {
    mark.parts[.memory] != "\(node.size.memory)" || mark.parts[.vcpus] != "\(node.size.vcpus)"
  }
}
