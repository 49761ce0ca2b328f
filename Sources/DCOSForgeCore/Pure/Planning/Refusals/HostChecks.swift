import ForgeHealth
package import ForgeModel

package struct HostCheck: Hashable, Sendable {
  /// The subject of a check. `doctor` prints the raw value as its name.
  package enum Kind: String, CaseIterable, Sendable {
    case network, pool, memory, processors, disk, kvm
  }

  package let kind: Kind
  /// The values that were compared, which `doctor` shows if there is no refusal or warning.
  package var seen: String
  /// Whether the values could be read. Those of an inactive pool cannot.
  package var isKnown = true
  package var refusals: [ForgeError] = []
  package var warnings: [String] = []

  init(_ kind: Kind, seen: String) {
    self.kind = kind
    self.seen = seen
  }
}

/// The checks that the hypervisors can run the VMs that a plan creates or starts.
struct HostChecks {
  let inventory: ClusterInventory
  private var blueprint: Blueprint { inventory.blueprint }
  private var spec: ClusterSpec { inventory.spec }

  func refusals(starting nodeStates: [NodeState]) -> [ForgeError] {
    Set(nodeStates.map { inventory.placement[$0.node.name] }).sorted().flatMap {
      checks(nodeStates, on: $0).flatMap(\.refusals)
    }
  }

  func all(for nodeStates: [NodeState]) -> [HostCheck] {
    spec.hypervisors.flatMap { checks(nodeStates, on: $0.name) }
  }

  func checks(_ nodeStates: [NodeState], on name: String) -> [HostCheck] {
    guard let found = inventory.hypervisors[name],
      let hypervisor = spec.hypervisors.first(where: { $0.name == name })
    else { return [] }
    let own = nodeStates.filter {
      $0.node.existing == nil && inventory.placement[$0.node.name] == name
    }
    // These nodes' VMs are about to be started or restarted. Each one's `size.memory` is only the
    // amount that it needs in addition to its current use.
    let starting = own.compactMap { nodeState -> NodeSpec? in
      var node = nodeState.node
      switch nodeState.transition {
      case .create: return node
      case .start(let state, _): return state.isOn ? nil : node
      case .remake(let record, _), .replace(let record):
        return record.state == .running ? nil : node
      case .restart(let changes):
        let used = changes.first { $0.part == .memory }.flatMap { ByteCount($0.made) }
        node.size.memory = ByteCount(bytes: used.map { node.size.memory.bytes - $0.bytes } ?? 0)
        return node
      case .keep, .changed, .foreign: return nil
      }
    }
    let createsVM = own.contains(where: \.transition.createsVM)
    var network = networkCheck(found, hypervisor, startsVMs: createsVM || !starting.isEmpty)
    network.warnings += bridgeWarnings(found, on: name)
    network.refusals += InterfaceChecks(inventory: inventory).hostAddressRefusals(starting)
    return [
      network,
      poolCheck(found, hypervisor, for: own.filter(\.transition.createsVM).map(\.node) + starting),
      memoryCheck(own.map(\.node), starting, hypervisor, found.host),
      processorCheck(own.map(\.node), starting, found.host),
      diskCheck(own.filter { $0.transition.createsVM && !$0.reusesSystemDisk }.map(\.node), found),
      accelerationCheck(hypervisor, found.host, createsVM: createsVM),
    ]
  }

  func sharedRefusals(on name: String) -> [ForgeError] {
    guard let found = inventory.hypervisors[name],
      let hypervisor = spec.hypervisors.first(where: { $0.name == name })
    else { return [] }
    return networkRefusals(found) + poolCheck(found, hypervisor).refusals
  }

  // MARK: network

  private func networkCheck(
    _ found: ObservedHypervisor, _ hypervisor: HypervisorSpec, startsVMs: Bool
  ) -> HostCheck {
    guard let network = blueprint.network else {
      return InterfaceChecks(inventory: inventory).bridgeCheck(hypervisor, startsVMs: startsVMs)
    }
    var check = HostCheck(
      .network,
      seen: "no conflict for subnet \(network.cidr) or network \(network.name)")
    check.refusals = networkRefusals(found)
    let active = found.networks.first { $0.uuid == network.uuid && $0.isActive }
    // If the cluster has VMs, a changed subnet is already refused when each VM is compared with the
    // cluster file.
    if let cidr = active?.cidr, cidr != network.cidr, inventory.owned.isEmpty {
      let stop = hypervisor.virsh(["net-destroy", network.name])
      check.refusals.append(
        ForgeError(
          .hypervisor, "is active with another subnet", on: "network \(network.name)",
          observed: "\(cidr) instead of \(network.cidr)",
          next: [.revert(), .external(.configureHost, "if no VM uses it, stop it", command: stop)]))
    }
    let review = HostReview(spec.network, on: hypervisor, network: active, vms: [])
    check.warnings = [review.forwardingFault?.warning].compactMap(\.self)
    if hypervisor.isLocal,
      let route = blueprint.wanted.workstation?.policyRoutes.first(where: {
        $0.interface != network.bridge
      })
    {
      let exemption = PolicyRoute.exemption(of: network.cidr, at: hypervisor.uri)
      let remedy = Remedy.external(.configureHost, "exempt the subnet", command: exemption)
      check.warnings.append("this host \(route.text); \(remedy.text)")
    }
    // The main table is not checked once the network is active, because it then has the network's
    // own route.
    guard check.refusals.isEmpty, hypervisor.isLocal, active == nil else { return check }
    for route in blueprint.wanted.workstation?.routes ?? []
    where route.network.prefixLength > 0 && route.network.overlaps(network.cidr) {
      if route.interface == network.bridge {
        let removal = AdvisedCommand.onHypervisor(
          ["ip", "link", "delete", network.bridge], uri: hypervisor.uri)
        check.refusals.append(
          ForgeError(
            .refused, "its bridge is left over from an interrupted start",
            on: "network \(network.name)", observed: "libvirt cannot remove it",
            next: [.external(.configureHost, "delete it", command: removal)]))
      } else if route.network.prefixLength < network.cidr.prefixLength {
        check.warnings.append(
          "\(network.cidr) shadows part of \(route.network), which this host routes via "
            + route.interface)
      } else {
        check.refusals.append(
          ForgeError(
            .refused, "subnet is already in use on this host", on: "network \(network.name)",
            observed:
              "\(network.cidr) overlaps the route to \(route.network) via \(route.interface)",
            next: [.edit("choose another network.cidr")], code: .networkInUse))
      }
    }
    return check
  }

  /// Returns warnings about bridge and MTU faults that cut off running VMs even after the run.
  private func bridgeWarnings(_ found: ObservedHypervisor, on name: String) -> [String] {
    guard let network = found.networks.first(where: { $0.uuid == blueprint.network?.uuid }),
      network.isActive
    else { return [] }
    let vms = inventory.owned.map(\.record).filter { $0.hypervisor == name && $0.state == .running }
    let host = spec.hypervisors.first { $0.name == name } ?? HypervisorSpec()
    let review = HostReview(spec.network, on: host, network: network, vms: vms)
    let faults = vms.compactMap { review.fault(of: $0, isSilent: true) }
    return Set(faults.filter { [.bridgeUnusable, .pathMTU].contains($0.code) }.map(\.warning))
      .sorted()
  }

  private func networkRefusals(_ found: ObservedHypervisor) -> [ForgeError] {
    guard let network = blueprint.network else { return [] }
    let clusters =
      found.domains.compactMap(\.metadata?.cluster)
      + found.pools.map { String($0.name.trimmingPrefix("dcosforge-")) }
    let owners = Dictionary(
      uniqueKeysWithValues: Set(clusters).map { (ClusterIdentity.uuid("network", $0), $0) })
    return found.networks.filter { $0.uuid != network.uuid }.compactMap { other in
      let owner = owners[other.uuid]
      if other.name == network.name { return nameConflict(with: other, of: owner) }
      let ranges = [other.cidr].compactMap(\.self) + other.otherRanges
      guard other.isActive, let range = ranges.first(where: network.cidr.overlaps) else {
        return nil
      }
      return ForgeError(
        .refused, "subnet overlaps an active network", on: "network \(network.name)",
        observed: "\(network.cidr) overlaps \(range) of network \(other.name)",
        next: [.edit("choose another subnet")]
          + (owner == nil ? [.external(.moveForeignObject, "stop that network")] : []),
        code: .networkInUse)
    }
  }

  // MARK: storage

  private func poolCheck(
    _ found: ObservedHypervisor, _ hypervisor: HypervisorSpec, for nodes: [NodeSpec] = []
  ) -> HostCheck {
    let identity = blueprint.identity
    let state =
      found.isPoolUndefined
      ? "will be defined again over \(identity.poolPath(on: hypervisor, found))"
      : inventory.pool(on: hypervisor.name) == nil ? "will be created" : "exists"
    var check = HostCheck(.pool, seen: "\(identity.poolName) \(state)")
    check.refusals = [poolConflict(on: hypervisor)].compactMap(\.self)
    if inventory.pool(on: hypervisor.name) == nil, !nodes.isEmpty,
      let obstacle = blueprint.wanted.workstation?.poolObstacles[hypervisor.name]
    {
      check.refusals.append(
        ForgeError(
          .hypervisor, "cannot be created", on: "pool \(identity.poolName)", observed: obstacle,
          next: [.edit("correct that, or choose another \(hypervisor.poolPathKey)")]))
    }
    if !found.isPoolUndefined { comparePoolPath(on: hypervisor, found.host, &check) }
    if let pool = inventory.pool(on: hypervisor.name), found.knownContents(of: pool) == nil {
      check.seen = "\(identity.poolName) is inactive; its disks can be checked once it is started"
      check.isKnown = false
    }
    if let contents = inventory.pool(on: hypervisor.name).flatMap(found.knownContents),
      let refusal = blueprint.emptyPoolRefusal(contents, found.domains)
    {
      check.refusals.append(refusal)
    }
    if !nodes.isEmpty, !found.foreignFiles.isEmpty {
      let pool = identity.pool(on: hypervisor, pools: found.pools, domains: found.domains)
      check.refusals += [pool.refusal(over: found.foreignFiles)].compactMap(\.self)
    }
    check.refusals += dataPoolRefusals(nodes, on: hypervisor.name)
    return check
  }

  /// Returns a refusal for each pool that the nodes' data disks name, and that cannot hold them.
  func dataPoolRefusals(_ nodes: [NodeSpec], on host: String) -> [ForgeError] {
    guard let found = inventory.hypervisors[host],
      let hypervisor = spec.hypervisors.first(where: { $0.name == host })
    else { return [] }
    let rename = Remedy.edit("name a persistent, active directory pool in data_disks")
    let others = Set(nodes.flatMap(\.size.dataDisks).compactMap(\.pool))
    return others.subtracting([blueprint.identity.poolName]).sorted().compactMap { name in
      let pool = found.pools.first { $0.name == name }
      let holdsFiles = pool?.path.map { $0.hasPrefix("/") && !$0.hasPrefix("/dev") } ?? false
      guard pool?.isActive != true || !holdsFiles else { return nil }
      return ForgeError(
        .refused, "cannot hold data disks", on: "pool \(name)",
        observed: pool.map {
          $0.isActive ? "it is not a directory" : "it is inactive or transient"
        }
          ?? "\(found.host.name) has no such pool",
        next: pool?.isActive == true
          ? [rename] : activationRemedies(of: name, pool, on: hypervisor) + [rename])
    }
  }

  /// Adds a warning or a refusal to `check` if the pool is not in `hypervisor.pool_path`. A pool
  /// cannot move, because disks refer to their backing files by path.
  private func comparePoolPath(
    on host: HypervisorSpec, _ facts: HostFacts, _ check: inout HostCheck
  ) {
    guard let pool = inventory.pool(on: host.name), let path = pool.path,
      let wanted = host.poolPath,
      !path.isSamePath(as: wanted)
    else { return }
    let seen = "it is in \(path) on \(facts.name), not in \(wanted)"
    guard !pool.isActive, spec.nodes.contains(where: { inventory.placement[$0.name] == host.name })
    else {
      check.warnings.append("\(host.poolPathKey) is ignored for the existing pool: \(seen)")
      return
    }
    // libvirt keeps the definition of a pool even if it could not create the pool's directory.
    let undefine = Remedy.external(
      .configureHost, "for a new cluster, undefine the pool, which keeps its files",
      command: host.virsh(["pool-undefine", pool.name]))
    check.refusals.append(
      ForgeError(
        .hypervisor, "uses a different directory", on: "pool \(pool.name)", observed: seen,
        next: [.revert("set \(host.poolPathKey) to \(path)")]
          + (inventory.owned.isEmpty ? [undefine] : [])))
  }

  /// Returns the remedies that define or start a pool for data disks. The operator must supply the
  /// directory, because dcosforge does not manage such pools or record their paths.
  private func activationRemedies(of name: String, _ pool: PoolRecord?, on host: HypervisorSpec)
    -> [Remedy]
  {
    guard pool == nil else { return host.remedies(startingPool: name) }
    let define: ArgumentList = ["pool-define-as", name, "dir", "--target", "DIRECTORY"]
    let autostart: ArgumentList = ["pool-autostart", name]
    return [
      .external(
        .startPool, "if it has disks already, define it over their DIRECTORY",
        command: host.virsh(define, ["pool-start", name], autostart)),
      .external(
        .startPool, "if it is new, create it in a DIRECTORY",
        command: host.virsh(define, ["pool-start", name, "--build"], autostart)),
    ]
  }

  /// Returns a refusal if another pool has the name or directory of the cluster's pool. It prevents
  /// the cluster's pool from being defined, and may hide the cluster's disks.
  func poolConflict(on host: HypervisorSpec) -> ForgeError? {
    let identity = blueprint.identity
    guard inventory.pool(on: host.name) == nil, let found = inventory.hypervisors[host.name] else {
      return nil
    }
    let paths = identity.poolDirectories(on: host, pools: found.pools, domains: found.domains)
    guard let other = identity.conflictingPool(among: found.pools, at: paths) else { return nil }
    let path = other.path ?? ""
    var command = host.virsh(["pool-undefine", other.name])
    if other.isActive { command.steps.insert(["pool-destroy", other.name], at: 0) }
    let undefine = Remedy.external(
      .moveForeignObject,
      "if that pool was defined for this cluster, "
        + (paths.contains(where: path.isSamePath) ? "" : "set \(host.poolPathKey) to \(path) and ")
        + "undefine it, which keeps its files", command: command)
    guard other.name != identity.poolName else {
      return ForgeError(
        .refused, "name is in use by a pool not managed by this cluster", on: "pool \(other.name)",
        observed: "UUID \(other.uuid) instead of \(identity.poolUUID)",
        next: [undefine, .edit("choose another cluster name")], code: .machineForeign)
    }
    let relocate = Remedy.edit(
      "for a new cluster, set \(host.poolPathKey) to a dedicated directory, such as "
        + "\(path)/\(identity.poolName)")
    // Undefining the pool that already uses the directory is not the first advice if it is
    // libvirt's default pool or belongs to another cluster.
    let belongsToCluster =
      other.uuid == ClusterIdentity.uuid("pool", String(other.name.trimmingPrefix("dcosforge-")))
    let isInUse = ["default", "dcosforge-"].contains { other.name.hasPrefix($0) }
    let bothRemedies = isInUse ? [relocate, undefine] : [undefine, relocate]
    return ForgeError(
      .refused, "directory is already used by storage pool \(other.name)",
      on: "pool \(identity.poolName)", observed: path,
      next: belongsToCluster ? [relocate] : bothRemedies,
      code: .poolPathInUse)
  }

  private func diskCheck(_ making: [NodeSpec], _ found: ObservedHypervisor) -> HostCheck {
    let disks = making.reduce(ByteCount(bytes: 0)) {
      $1.size.dataDisks.filter { $0.pool == nil }.map(\.size).reduce($0 + $1.size.disk, +)
    }
    guard let left = found.freeSpace ?? found.poolContents?.available else {
      var check = HostCheck(.disk, seen: "free space is unknown until the pool is active")
      check.isKnown = false
      return check
    }
    var check = HostCheck(.disk, seen: "\(disks.rounded) of disks to create, \(left.rounded) free")
    let base = blueprint.baseVolume
    let pool = blueprint.identity.poolName
    let mayHaveImage =
      found.poolContents?.volumes.contains(base.name) ?? found.pools.contains { $0.name == pool }
    if !making.isEmpty, !mayHaveImage, base.capacity > left {
      check.refusals = [
        ForgeError(
          .refused, "not enough free space for the base image", on: "pool \(pool)",
          observed: "needs \(base.capacity.rounded), \(left.rounded) free",
          next: [
            .external(.freeSpace, "free up space"),
            .edit("set the hypervisor's pool_path to a larger file system"),
          ])
      ]
    }
    if disks > left {
      check.warnings = [
        "the disks may grow to \(disks.rounded), pool \(pool) has \(left.rounded) free"
      ]
    }
    return check
  }

  // MARK: memory and processors

  private func memoryCheck(
    _ nodes: [NodeSpec], _ starting: [NodeSpec], _ hypervisor: HypervisorSpec, _ host: HostFacts
  ) -> HostCheck {
    let memory = starting.reduce(ByteCount(bytes: 0)) { $0 + $1.size.memory }
    let seen = "needs \(memory.rounded), \(host.freeMemory.rounded) free"
    var check = HostCheck(.memory, seen: seen)
    if memory > host.freeMemory, !hypervisor.allowsOvercommit {
      check.refusals = [
        ForgeError(
          .refused, "not enough free memory for \(starting.count) VMs", on: host.name,
          observed: seen,
          next: [
            .external(.freeMemory, "free up memory"),
            .edit(
              "reduce node sizes, or set "
                + (spec.hypervisors.count > 1
                  ? "the hypervisor's capacity" : "hypervisor.allow_overcommit")),
            .revert("use fewer nodes"),
          ],
          code: .hostMemory)
      ]
    }
    let all = nodes.reduce(ByteCount(bytes: 0)) { $0 + $1.size.memory }
    if let capacity = hypervisor.capacity, all > capacity, !starting.isEmpty {
      check.refusals.append(
        ForgeError(
          .refused, "VM memory exceeds the configured capacity",
          on: "hypervisor \(hypervisor.name)",
          observed: "\(all.rounded) of \(capacity.rounded)",
          next: [.edit("raise the capacity, or add a hypervisor")]))
    }
    return check
  }

  private func processorCheck(
    _ nodes: [NodeSpec], _ starting: [NodeSpec], _ host: HostFacts
  ) -> HostCheck {
    let vcpus = nodes.reduce(0) { $0 + $1.size.vcpus }
    let seen = "\(vcpus) vCPUs share \(host.processors) CPUs on \(host.name)"
    var check = HostCheck(.processors, seen: seen)
    check.refusals = starting.filter { $0.size.vcpus > host.processors }.map { node in
      ForgeError(
        .refused, "more vCPUs than the host has CPUs", on: node.name.description,
        observed: "\(node.size.vcpus) requested, \(host.processors) available",
        next: [.edit("give the node at most \(host.processors) vCPUs")])
    }
    if vcpus > host.processors { check.warnings = [seen] }
    return check
  }

  private func accelerationCheck(
    _ hypervisor: HypervisorSpec, _ host: HostFacts, createsVM: Bool
  ) -> HostCheck {
    var check = HostCheck(.kvm, seen: "libvirt supports KVM and the CPU has vmx or svm")
    var remedies: [Remedy] = []
    if host.domainTypes?.isEmpty == true {
      check.seen = "\(host.name) has no QEMU for x86_64 guests"
      remedies = [
        .external(.configureHost, "install qemu-system-x86 or qemu-kvm, and restart libvirtd"),
        .edit("choose an x86_64 hypervisor"),
      ]
    } else if !hypervisor.usesKVM(on: host) {
      check.seen = "\(host.name) has no usable KVM: VMs will be emulated (slow)"
    } else if !host.offersKVM {
      check.seen = "the cluster file requires KVM, which was not detected on \(host.name)"
      if host.domainTypes?.contains("kvm") == false {
        remedies = [
          .external(.configureHost, "enable KVM: see \(dcosforge: "explain kvm-unavailable")"),
          .edit("set hypervisor.accelerator to emulation, which is slow"),
        ]
      }
    } else {
      return check
    }
    guard createsVM else { return check }
    if remedies.isEmpty {
      check.warnings = [check.seen]
    } else {
      check.refusals = [ForgeError(.hypervisor, check.seen, next: remedies)]
    }
    return check
  }

  private func nameConflict(with network: NetworkRecord, of cluster: String?) -> ForgeError {
    ForgeError(
      .refused, "name is in use by a network not managed by this cluster",
      on: "network \(network.name)",
      observed: cluster.map { "it belongs to cluster \($0)" } ?? "UUID \(network.uuid)",
      next: [
        .edit("for a new cluster, choose another name in network.name"),
        cluster == nil
          ? .external(
            .moveForeignObject,
            "if it was defined for this cluster, stop and undefine it, which disconnects its VMs")
          : .revert("if you changed `cluster`, revert that: a cluster cannot be renamed"),
      ], code: .machineForeign)
  }
}

extension HypervisorSpec {
  fileprivate var poolPathKey: String {
    name.isEmpty ? "hypervisor.pool_path" : "pool_path of \(name)"
  }

  func remedies(startingPool name: String) -> [Remedy] {
    [
      .external(.startPool, "start it", command: virsh(["pool-start", name])),
      .external(
        .startPool, "if its directory is lost for good, create it",
        command: virsh(["pool-start", name, "--build"])),
    ]
  }
}

extension ObservedHypervisor {
  /// Returns the pool's contents, if known. libvirt cannot list an inactive pool, but the directory
  /// of a local one may have been seen to be empty.
  func knownContents(of pool: PoolRecord) -> PoolContents? {
    guard poolContents == nil, pool.isKnownEmpty else { return poolContents }
    return PoolContents(
      path: pool.path ?? "", available: ByteCount(bytes: 0), volumes: [], partialVolumes: [])
  }
}
