import ForgeModel

/// The build of a prepared layer that a node waits for before its VM is created.
struct LayerBuild: Hashable {
  /// The node whose place the temporary builder VM takes.
  var builder: NodeName
  var isStaged: Bool
  /// The step that starts serving DC/OS's packages, if the build has to wait for them.
  var serve: StepID?
  /// The node that builds the same layer on another hypervisor. That build runs first, because the
  /// two hypervisors may share the pool's directory.
  var previous: NodeName?
}

/// The planner that chooses which prepared layers a run builds, and which nodes wait for them.
struct LayerPlanner {
  /// Whether, and after which step, the VM that builds a layer can download DC/OS's packages.
  enum Packages: Equatable {
    case unavailable, served
    case servedBy(StepID)
  }

  let inventory: ClusterInventory
  let packages: Packages
  private var blueprint: Blueprint { inventory.blueprint }

  /// The installer's size times the number of nodes, from which its packages are unpacked into a
  /// layer. Less is faster to unpack on each node. DC/OS's own installers have about 1 GB.
  private static let minimumBytesForStaging: Int64 = 384 << 20

  /// Returns the node states with `layerBuild` set on the eligible nodes that wait for a layer.
  ///
  /// If `parallel.preparations` is limited, and at least twice that many nodes need the same layer,
  /// they wait for it: a VM boots in a third of the time that setting it up takes. Otherwise only
  /// the node that builds the layer waits, for the benefit of later VMs. That applies to a wipe,
  /// and to a run that generates DC/OS, where an agent is idle until the quorum is verified.
  ///
  /// No layer is built while another node has a builder VM left over from an interrupted run,
  /// because that VM may still be using the layer's disk.
  func assigningLayerBuilds(to nodeStates: [NodeState], eligible: (NodeState) -> Bool)
    -> [NodeState]
  {
    let spec = inventory.spec
    let wiping = inventory.replacement.nodes
    let slots = spec.parallel(on: inventory.hypervisors.mapValues(\.host)).preparations
    guard blueprint.usesLayers, slots != nil || !wiping.isEmpty || serve != nil else {
      return nodeStates
    }
    let unfinished = inventory.owned.filter(\.metadata.isLayerBuilder).map(\.metadata.node)
    let groups = Dictionary(grouping: nodeStates.indices.filter { eligible(nodeStates[$0]) }) {
      Group(nodeStates[$0].node, on: inventory.placement)
    }
    var nodeStates = nodeStates
    var lastBuilders: [PreparedLayer: NodeName] = [:]
    for (group, indices) in groups.sorted(by: { $0.value[0] < $1.value[0] }) {
      let nodes = indices.map { nodeStates[$0].node }
      let isStaged = shouldStagePackages && !group.isBootstrap
      let usable = isStaged ? [blueprint.layer(nodes[0], staged: true)] : blueprint.layers(nodes[0])
      let volumes = inventory.layers[group.hypervisor, default: []]
      guard !usable.contains(where: { $0.isSealed(among: volumes) }) else { continue }
      let isShared = slots.map { indices.count >= 2 * $0 } ?? false
      let serve = isStaged ? serve : nil
      let candidates = nodes.filter { node in
        (isShared || (serve == nil ? wiping.contains(node.name) : node.role.isAgent))
          && unfinished.allSatisfy { $0 == node.name }
      }
      guard let builder = candidates.first?.name else { continue }
      let previous = lastBuilders.updateValue(builder, forKey: usable[0])
      // Some nodes install their own prerequisites instead of waiting for the layer. They use the
      // `parallel.preparations` capacity that would be idle while the VM that builds the layer
      // waits for DC/OS's packages and unpacks them.
      let idle = serve == nil ? 0 : (slots ?? 1) - 1
      let others = indices.filter { nodeStates[$0].node.name != builder }
      let independent = Set(isShared ? others.prefix(idle) : others[...])
      for index in indices where !independent.contains(index) {
        nodeStates[index].layerBuild = LayerBuild(
          builder: builder, isStaged: isStaged, serve: serve, previous: previous)
      }
    }
    return nodeStates
  }

  private var shouldStagePackages: Bool {
    let wanted = blueprint.wanted
    return wanted.spec.dcos.stagesPackages && packages != .unavailable
      && (wanted.missing[.installer] != nil
        || wanted.installer.content.count
          >= Self.minimumBytesForStaging / Int64(wanted.spec.nodes.count))
  }

  private var serve: StepID? {
    if shouldStagePackages, case .servedBy(let step) = packages { step } else { nil }
  }

  private struct Group: Hashable {
    let isBootstrap: Bool
    let disk: ByteCount
    let hypervisor: String

    init(_ node: NodeSpec, on placement: Placement) {
      isBootstrap = node.role == .bootstrap
      disk = node.size.disk
      hypervisor = placement[node.name]
    }
  }
}
