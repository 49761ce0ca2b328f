import ForgeEvents
import ForgeSupport
import ForgeRendering
import ForgePorts
import ForgePlanning
import ForgeNodeProtocol
import ForgeModel

extension StepRunner {
  func network(_ id: StepID) async throws(ForgeError) -> StepOutcome {
    let hypervisor = try hypervisor(of: id)
    guard let network = blueprint.network else { return .unchanged("the host's bridge is used") }
    try await hypervisor.ensureNetwork(network)
    return .changed("\(network.name) \(network.cidr), \(network.hosts.count) fixed hosts")
  }

  func pool(_ id: StepID) async throws(ForgeError) -> StepOutcome {
    let hypervisor = try hypervisor(of: id)
    let pool = blueprint.identity.pool(
      on: try hypervisorSpec(id.hypervisor ?? ""), pools: try await hypervisor.pools(),
      domains: try await hypervisor.domains())
    try await hypervisor.ensurePool(pool)
    return .changed("\(pool.name) at \(pool.path)")
  }

  func baseImage(_ id: StepID) async throws(ForgeError) -> StepOutcome {
    // The plan did not see into a pool that stood still; machines' disks stand on the image.
    let hypervisor = try hypervisor(of: id)
    guard try await volumes(on: hypervisor)?.contains(blueprint.baseVolume.name) != true else {
      return .unchanged("is in the pool")
    }
    let image = blueprint.wanted.image
    let total = image.content.count
    try await upload(
      blueprint.baseVolume, to: hypervisor, from: image.content,
      progress: reportingTenths(of: total, id))
    return .changed("uploaded \(ByteCount(bytes: total).rounded)")
  }

  /// Makes a node's machine from nothing, or starts the one there is.
  func machine(_ id: StepID, _ node: NodeSpec) async throws(ForgeError) -> StepOutcome {
    let hypervisor = try hypervisor(of: node)
    var domain = try await domain(node)
    let domains = try await domains(of: node.name)
    switch blueprint.transition(node, among: domains) {
    case .keep: return .unchanged("runs")
    case .start(_, let changes):
      let own = blueprint.identity.domain(of: node.name, among: domains)
      let plain = blueprint.volumes(node, format: .plain)
      if own?.record.diskName == plain.disk { domain = domain.using(plain) }
      if try await pool(of: node)?.volumes.contains(domain.seedVolume) == false {
        try await makeSeed(domain, for: node)
      }
      if !changes.isEmpty {
        var changed = answered(domain)
        changed.mark.awaitsProof = own?.mark.awaitsProof ?? false
        try await hypervisor.defineDomain(changed)
      }
      try await hypervisor.startDomain(uuid: domain.uuid)
      return .changed(
        changes.isEmpty
          ? "started" : "started with " + changes.map(\.description).joined(separator: ", "))
    case .replace, .changed, .foreign:
      throw Self.changedSincePlan(node)
    case .remake(let record, _):
      try await removeUnanswered(record, node)
      if record.hypervisor != placement[node.name] {
        let old = try context.hypervisors.named(record.hypervisor)
        _ = try await removeVolumes(of: node.name, before: .max, on: old, domains)
      }
      noteChange(of: node.name)
    case .create: break
    }
    let pool = try await pool(of: node) ?? PoolReading([])
    // A console log was written by a machine that ran: somebody else undefined its domain.
    let formats = MachineVolumes.Format.allCases.map { blueprint.volumes(node, format: $0) }
    if let kept = formats.first(where: { pool.volumes.isSuperset(of: [$0.disk, $0.console]) }) {
      domain = domain.using(kept)
      if !pool.volumes.contains(domain.seedVolume) { try await makeSeed(domain, for: node) }
      try await hypervisor.defineDomain(answered(domain))
      try await hypervisor.startDomain(uuid: domain.uuid)
      return .changed("defined again over its own disk")
    }
    let disk = blueprint.diskVolume(node, among: pool.layers)
    try await make(domain, over: disk, for: node, id)
    return .changed(
      (domain.usesKVM ? "created, KVM" : "created, emulated")
        + (disk.backing == blueprint.baseVolume.name ? "" : ", from the prepared layer"))
  }

  /// The machine to have for a node.
  func domain(_ node: NodeSpec) async throws(ForgeError) -> DomainDefinition {
    let name = placement[node.name]
    let hypervisor = try hypervisorSpec(name)
    var domain = blueprint.domain(
      node, on: hypervisor, usesKVM: hosts[name].map(hypervisor.usesKVM) ?? false)
    // A console log that virtlogd may not write would keep the machine from starting.
    if hosts[name]?.confinement == .selinux {
      let pools = try await self.hypervisor(of: node).pools()
      domain.logsConsole = blueprint.identity.pool(on: hypervisor, pools: pools).path
        .hasPrefix(ClusterIdentity.poolRoot)
    }
    return domain
  }

  static func changedSincePlan(_ node: NodeSpec) -> ForgeError {
    ForgeError(
      .refused, "its domain changed since the plan was made", on: node.name.description,
      advice: "run plan again", disposition: .final)
  }

  /// Makes a machine from nothing and starts it.
  func make(
    _ domain: DomainDefinition, over disk: VolumeDefinition, for node: NodeSpec, _ id: StepID
  ) async throws(ForgeError) {
    let hypervisor = try hypervisor(of: node)
    progress(id, "disks")
    // Without a domain, volumes of this generation are what a run that was killed left.
    try await hypervisor.deleteVolume(disk.name, in: domain.pool)
    try await hypervisor.createVolume(disk, in: domain.pool)
    try await makeSeed(domain, for: node)
    progress(id, "domain")
    try await hypervisor.defineDomain(domain)
    try await hypervisor.startDomain(uuid: domain.uuid)
    // An empty one says as well that a machine ran on the disk, should its domain be undefined.
    if !domain.logsConsole, !domain.mark.preparesLayer, let log = domain.consoleVolume {
      try await hypervisor.deleteVolume(log, in: domain.pool)
      try await hypervisor.createVolume(
        VolumeDefinition(name: log, capacity: ByteCount(bytes: 0), format: .raw), in: domain.pool)
    }
  }

  private func makeSeed(_ domain: DomainDefinition, for node: NodeSpec) async throws(ForgeError) {
    let seed = try await context.buildSeed(try seeds.files(for: node))
    try await upload(
      VolumeDefinition(
        name: domain.seedVolume, capacity: ByteCount(bytes: Int64(seed.count)), format: .raw),
      to: try hypervisor(of: node), from: .bytes(seed)
    ) { _ in }
  }

  /// The definition of a machine that is not to be made again, whatever happens to it, and that may
  /// belong to an ensemble.
  private func answered(_ domain: DomainDefinition) -> DomainDefinition {
    var domain = domain
    domain.mark.hasAnswered = true
    domain.mark.awaitsProof = false
    return domain
  }

  /// Notes something on the marks of these nodes' machines, where they do not say it already.
  func note(
    on nodes: [NodeSpec], _ change: (inout OwnershipMark) -> Void
  ) async throws(ForgeError) {
    for node in nodes {
      let domains = try await domains(of: node.name)
      guard let own = blueprint.identity.domain(of: node.name, among: domains) else { continue }
      var mark = own.mark
      change(&mark)
      guard mark != own.mark else { continue }
      try await context.hypervisors.named(own.record.hypervisor).setMark(
        mark, uuid: own.record.uuid)
      noteChange(of: node.name)
    }
  }

  /// Removes a node's machine of an earlier generation, and what else is left of such.
  func remove(_ node: NodeSpec) async throws(ForgeError) -> StepOutcome {
    let removed = try await remove(node.name, before: blueprint.generation(node))
    return removed.isEmpty
      ? .unchanged("nothing is left") : .changed(removed.joined(separator: ", "))
  }

  /// Drains an agent that left the file, and removes its machine.
  func retire(_ id: StepID, _ deadline: Moment) async throws(ForgeError) -> StepOutcome {
    guard let name = id.node else { throw id.misplaced("is planned for no node") }
    _ = try await drain(id, name, deadline)
    let removed = try await remove(name, before: .max)
    return removed.isEmpty
      ? .unchanged("nothing is left") : .changed(removed.joined(separator: ", "))
  }

  /// Removes a node's domain and volumes, unless they are of the generation or a later one; says
  /// what went.
  ///
  /// The domain goes last: while its mark stands, a later run knows that there is something to
  /// remove.
  private func remove(
    _ name: NodeName, before generation: Int
  ) async throws(ForgeError) -> [String] {
    let domains = try await domains(of: name)
    let owned = blueprint.identity.owned(among: domains).filter { $0.mark.node == name }
    for (record, mark) in owned {
      guard mark.generation < generation else {
        throw ForgeError(
          .refused, "its machine was made again since the plan", on: name.description,
          advice: "run plan again", disposition: .final)
      }
      try await context.hypervisors.named(record.hypervisor).destroyDomain(uuid: record.uuid)
    }
    var count = 0
    for hypervisor in context.hypervisors.names {
      count += try await removeVolumes(
        of: name, before: generation, on: try context.hypervisors.named(hypervisor), domains)
    }
    for (record, _) in owned {
      try await context.hypervisors.named(record.hypervisor).undefineDomain(uuid: record.uuid)
    }
    return owned.map { "domain \($0.record.name)" } + (count == 0 ? [] : [count.of("volume")])
  }

  private func removeVolumes(
    of name: NodeName, before generation: Int, on hypervisor: any Hypervisor,
    _ domains: [DomainRecord]
  ) async throws(ForgeError) -> Int {
    let identity = blueprint.identity
    let there = try await hypervisor.poolContents(uuid: identity.poolUUID)?.all ?? []
    let volumes = identity.volumes(of: name, before: generation, among: there, domains: domains)
    for volume in volumes {
      try await hypervisor.deleteVolume(volume, in: identity.poolName)
    }
    return volumes.count
  }

  /// The volumes of the cluster's pool on a hypervisor; nil while it does not run.
  func volumes(on hypervisor: any Hypervisor) async throws(ForgeError) -> [String]? {
    try await hypervisor.poolContents(uuid: blueprint.identity.poolUUID)?.volumes
  }

  private func upload(
    _ volume: VolumeDefinition, to hypervisor: any Hypervisor, from content: ByteSource,
    progress: @escaping @Sendable (Int64) -> Void
  ) async throws(ForgeError) {
    let pool = blueprint.identity.poolName
    try await hypervisor.deleteVolume(volume.name, in: pool)
    try await hypervisor.uploadVolume(volume, in: pool, from: content, progress: progress)
  }
}

extension StepRunner {
  /// Reports every tenth of a transfer once, such as `base.qcow2 40%`.
  func reportingTenths(
    of total: Int64, _ id: StepID, name: String = ""
  ) -> @Sendable (Int64) -> Void {
    let last = Locked<Int64>(0)
    let context = context
    return { sent in
      let tenth = total > 0 ? sent * 10 / total : 10
      let isNew = last.withLock { last in
        defer { last = max(last, tenth) }
        return tenth > last
      }
      guard isNew else { return }
      context.emit(.stepProgress(id, detail: (name.isEmpty ? "" : name + " ") + "\(tenth * 10)%"))
    }
  }
}
