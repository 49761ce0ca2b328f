package import ForgeModel

/// One thing that a hypervisor must have for the cluster's machines.
///
/// `plan` shows its refusals and warnings, `doctor` also what was compared where there are none.
package struct HostCheck: Hashable, Sendable {
  /// What is looked at, by the names that `doctor` prints.
  package enum Kind: String, CaseIterable, Sendable {
    case network, pool, memory, processors, disk, kvm
  }

  package let kind: Kind
  /// What was compared.
  package var seen: String
  /// Whether there was something to compare.
  package var isKnown = true
  /// What stands in the way.
  package var refusals: [ForgeError] = []
  /// Doubts that do not stop a run.
  package var warnings: [String] = []

  init(_ kind: Kind, seen: String) {
    self.kind = kind
    self.seen = seen
  }
}

extension Planner {
  /// What a hypervisor has for the machines that a run would make or start there; empty when it was
  /// not observed.
  package func hostChecks(on name: String) -> [HostCheck] {
    hostChecks(spec.nodes.map(situation), on: name)
  }

  func hostChecks(_ situations: [Situation], on name: String) -> [HostCheck] {
    guard let found = observed.hypervisors[name],
      let hypervisor = spec.hypervisors.first(where: { $0.name == name })
    else { return [] }
    let own = situations.filter { $0.node.existing == nil && placement[$0.node.name] == name }
    // Each with the memory that it takes in addition.
    let starting = own.compactMap { situation -> NodeSpec? in
      var node = situation.node
      switch situation.transition {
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
    return [
      networkCheck(found, hypervisor),
      poolCheck(found, hypervisor, for: own.filter(\.transition.makes).map(\.node) + starting),
      memoryCheck(own.map(\.node), starting, hypervisor, found.host),
      processorCheck(own.map(\.node), starting, found.host),
      diskCheck(own.filter(\.transition.makes).map(\.node), found),
      accelerationCheck(hypervisor, found.host, makes: own.contains(where: \.transition.makes)),
    ]
  }

  /// Network and pool names that are taken, and ranges that clash.
  func sharedRefusals(on name: String) -> [ForgeError] {
    guard let found = observed.hypervisors[name],
      let hypervisor = spec.hypervisors.first(where: { $0.name == name })
    else { return [] }
    return networkRefusals(found) + poolCheck(found, hypervisor).refusals
  }

  // MARK: network

  private func networkCheck(
    _ found: ObservedHypervisor, _ hypervisor: HypervisorSpec
  ) -> HostCheck {
    guard let network = blueprint.network else {
      let bridge = hypervisor.bridge ?? spec.network.name
      return HostCheck(.network, seen: "nodes use host bridge \(bridge)")
    }
    var check = HostCheck(
      .network,
      seen: "no conflict for subnet \(network.cidr) or network \(network.name)")
    check.refusals = networkRefusals(found)
    let isActive = found.networks.contains { $0.uuid == network.uuid && $0.isActive }
    // Once the network runs, its own route is among them.
    guard check.refusals.isEmpty, hypervisor.isLocal, !isActive else { return check }
    for route in blueprint.wanted.workstation?.routes ?? []
    where route.network.prefixLength > 0 && route.network.overlaps(network.cidr) {
      if route.network.prefixLength < network.cidr.prefixLength {
        check.warnings.append(
          "\(network.cidr) shadows part of \(route.network), which this host routes via "
            + route.interface)
      } else {
        check.refusals.append(
          ForgeError(
            .refused, "subnet is already in use on this host", on: "network \(network.name)",
            observed:
              "\(network.cidr) overlaps the route to \(route.network) via \(route.interface)",
            advice: "choose another network.cidr", code: .networkInUse))
      }
    }
    return check
  }

  private func networkRefusals(_ found: ObservedHypervisor) -> [ForgeError] {
    guard let network = blueprint.network else { return [] }
    return found.networks.filter { $0.uuid != network.uuid }.compactMap { other in
      if other.name == network.name { return foreign("network", other.name, other.uuid) }
      guard other.isActive, let range = other.cidr, range.overlaps(network.cidr) else { return nil }
      return ForgeError(
        .refused, "subnet overlaps an active network", on: "network \(network.name)",
        observed: "\(network.cidr) overlaps \(range) of network \(other.name)",
        advice: "choose another subnet, or stop that network", code: .networkInUse)
    }
  }

  // MARK: storage

  private func poolCheck(
    _ found: ObservedHypervisor, _ hypervisor: HypervisorSpec, for nodes: [NodeSpec] = []
  ) -> HostCheck {
    let identity = blueprint.identity
    let named = found.pools.first { $0.name == identity.poolName }
    var check = HostCheck(
      .pool,
      seen: named == nil ? "\(identity.poolName) will be created" : "\(identity.poolName) exists")
    if let named, named.uuid != identity.poolUUID {
      check.refusals = [foreign("pool", named.name, named.uuid)]
    }
    // libvirt gives a directory to one pool only, active or not (virStoragePoolObjListAdd).
    let path = identity.poolPath(on: hypervisor, found)
    let parts = path.split(separator: "/")
    if named == nil,
      let other = found.pools.first(where: { $0.path?.split(separator: "/") == parts })
    {
      check.refusals = [
        ForgeError(
          .refused, "directory is already used by storage pool \(other.name)",
          on: "pool \(identity.poolName)", observed: path,
          advice: "set hypervisor.pool_path to a dedicated directory, such as "
            + "/\((parts + [identity.poolName[...]]).joined(separator: "/"))",
          code: .poolPathInUse)
      ]
    }
    if let contents = found.poolContents,
      let refusal = blueprint.emptyPoolRefusal(contents, found.domains)
    {
      check.refusals.append(refusal)
    }
    let others = Set(nodes.flatMap(\.size.dataDisks).compactMap(\.pool))
    for name in others.subtracting([identity.poolName]).sorted() {
      let pool = found.pools.first { $0.name == name }
      let holdsFiles = pool?.path.map { $0.hasPrefix("/") && !$0.hasPrefix("/dev") } ?? false
      guard pool?.isActive != true || !holdsFiles else { continue }
      check.refusals.append(
        ForgeError(
          .refused, "cannot hold data disks", on: "pool \(name)",
          observed: pool.map {
            $0.isActive ? "it is not a directory" : "it is inactive or transient"
          }
            ?? "\(found.host.name) has no such pool",
          advice:
            "name a persistent, active directory pool in data_disks: virsh pool-list --details"))
    }
    return check
  }

  private func diskCheck(_ making: [NodeSpec], _ found: ObservedHypervisor) -> HostCheck {
    let disks = making.reduce(ByteCount(bytes: 0)) {
      $1.size.dataDisks.filter { $0.pool == nil }.map(\.size).reduce($0 + $1.size.disk, +)
    }
    guard let contents = found.poolContents else {
      var check = HostCheck(.disk, seen: "free space is unknown until the pool is active")
      check.isKnown = false
      return check
    }
    let left = contents.available
    var check = HostCheck(.disk, seen: "\(disks.rounded) of disks to create, \(left.rounded) free")
    let (base, pool) = (blueprint.baseVolume, blueprint.identity.poolName)
    if !making.isEmpty, !contents.volumes.contains(base.name), base.capacity > left {
      check.refusals = [
        ForgeError(
          .refused, "not enough free space for the base image", on: "pool \(pool)",
          observed: "needs \(base.capacity.rounded), \(left.rounded) free",
          advice: "free up space, or set hypervisor.pool_path to a larger file system")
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
          advice: "reduce node sizes, free up memory, or set "
            + (spec.hypervisors.count > 1
              ? "the hypervisor's capacity" : "hypervisor.allow_overcommit"),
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
          advice: "raise the capacity, or add a hypervisor"))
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
        advice: "give the node at most \(host.processors) vCPUs")
    }
    if vcpus > host.processors { check.warnings = [seen] }
    return check
  }

  private func accelerationCheck(
    _ hypervisor: HypervisorSpec, _ host: HostFacts, makes: Bool
  ) -> HostCheck {
    var check = HostCheck(.kvm, seen: "libvirt supports KVM and the CPU has vmx or svm")
    if !hypervisor.usesKVM(on: host) {
      check.seen = "\(host.name) has no usable KVM: VMs will be emulated (slow)"
    } else if !host.offersKVM {
      check.seen = "the cluster file requires KVM, which was not detected on \(host.name)"
    } else {
      return check
    }
    if makes { check.warnings = [check.seen] }
    return check
  }

  private func foreign(_ kind: String, _ name: String, _ uuid: String) -> ForgeError {
    ForgeError(
      .refused, "name is in use by a \(kind) not managed by this cluster", on: "\(kind) \(name)",
      observed: "UUID \(uuid)", advice: "choose another name in the cluster file",
      code: .machineForeign)
  }
}
