import ForgeModel

/// The prepared layer that a node waits for.
struct LayerBuild: Hashable {
  /// The node in whose place it is built.
  var builder: NodeName
  var isStaged: Bool
  /// The step that makes the packages available, if they are not yet.
  var serve: StepID?
  /// The builder of the same layer on another hypervisor, which may share the pool's directory.
  var previous: NodeName?
}

/// Chooses which prepared layers a run builds, and which nodes wait for them.
struct LayerPlanner {
  /// Whether a layer's builder can download the wanted packages.
  enum Packages: Equatable {
    case unavailable, served
    case servedBy(StepID)
  }

  let inventory: ClusterInventory
  let packages: Packages
  private var blueprint: Blueprint { inventory.blueprint }

  /// Below this size of the installer, in bytes, unpacking on each node costs less than waiting
  /// for a layer to be staged; DC/OS's own installers have about 1 GB.
  private static let largeInstaller: Int64 = 64 << 20

  /// `eligible` are the nodes whose new system disk may wait for a layer.
  ///
  /// - Where few nodes are prepared at once, and at least twice as many need the same layer, they
  ///   wait for it: a VM boots in a third of the time that its preparation takes.
  /// - Otherwise only the builder's node waits, and later VMs gain: in a wipe, and in a run that
  ///   generates DC/OS, where an agent has nothing else to do until the quorum is verified.
  ///
  /// None is built while an interrupted builder stands in another node's place: it may run on that
  /// very disk.
  func assigning(to nodeStates: [NodeState], eligible: (NodeState) -> Bool) -> [NodeState] {
    let spec = inventory.spec
    let wiping = inventory.request.wiping
    let slots = spec.parallel(on: inventory.hypervisors.mapValues(\.host)).preparations
    guard blueprint.usesLayers, slots != nil || !wiping.isEmpty || serve != nil else {
      return nodeStates
    }
    let unfinished = inventory.owned.filter(\.metadata.preparesLayer).map(\.metadata.node)
    let groups = Dictionary(grouping: nodeStates.indices.filter { eligible(nodeStates[$0]) }) {
      Group(nodeStates[$0].node, on: inventory.placement)
    }
    var nodeStates = nodeStates
    var lastBuilders: [PreparedLayer: NodeName] = [:]
    for (group, places) in groups.sorted(by: { $0.value[0] < $1.value[0] }) {
      let nodes = places.map { nodeStates[$0].node }
      let isStaged = stages && !group.isBootstrap
      let usable = isStaged ? [blueprint.layer(nodes[0], staged: true)] : blueprint.layers(nodes[0])
      let volumes = inventory.layers[group.hypervisor, default: []]
      guard !usable.contains(where: { $0.isSealed(among: volumes) }) else { continue }
      let isShared = slots.map { places.count >= 2 * $0 } ?? false
      let serve = isStaged ? serve : nil
      let candidates = nodes.filter { node in
        (isShared || (serve == nil ? wiping.contains(node.name) : node.role.isAgent))
          && unfinished.allSatisfy { $0 == node.name }
      }
      guard let builder = candidates.first?.name else { continue }
      let previous = lastBuilders.updateValue(builder, forKey: usable[0])
      // While the builder waits for the packages and unpacks them, the other slots would be idle.
      let idle = serve == nil ? 0 : (slots ?? 1) - 1
      let others = places.filter { nodeStates[$0].node.name != builder }
      let independent = Set(isShared ? others.prefix(idle) : others[...])
      for place in places where !independent.contains(place) {
        nodeStates[place].layerBuild = LayerBuild(
          builder: builder, isStaged: isStaged, serve: serve, previous: previous)
      }
    }
    return nodeStates
  }

  private var stages: Bool {
    let wanted = blueprint.wanted
    return wanted.spec.dcos.stagesPackages && packages != .unavailable
      && (wanted.missing[.installer] != nil
        || wanted.installer.content.count >= Self.largeInstaller)
  }

  private var serve: StepID? {
    if stages, case .servedBy(let step) = packages { step } else { nil }
  }

  /// The nodes that share a layer.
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
