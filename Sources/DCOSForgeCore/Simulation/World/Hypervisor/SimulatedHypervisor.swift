package import ForgeModel
package import ForgePorts

/// One run's connection to a hypervisor of the simulated world.
package struct SimulatedHypervisor: Hypervisor {
  let cluster: SimulatedCluster
  let run: Int
  /// The name in the cluster file.
  var name = ""

  func call<Value: Sendable>(
    _ verb: String, _ object: String = "", evenWhenCancelled: Bool = false,
    _ work: @Sendable (inout SimulatedWorld) throws(ForgeError) -> Value
  ) async throws(ForgeError) -> Value {
    try await LeaseFence.pass()
    do throws(ForgeError) {
      try await cluster.pause(within: cluster.timings.hypervisorCall)
    } catch {
      guard evenWhenCancelled else { throw error }
    }
    await waitOutStall()
    return try cluster.change { world throws(ForgeError) in
      try world.requireLiveRun(run)
      guard !world.faults.contains(.hypervisorSilent(name)) else {
        throw ForgeError(
          .hypervisor, "cannot connect to libvirt", on: name,
          observed: "connection accepted, but no response for 45 s", next: [.startHypervisor],
          disposition: .retry,
          code: .libvirtOutOfReach)
      }
      world.hypervisorCalls += 1
      world.calls[verb, default: 0] += 1
      let number = world.hypervisorCalls
      let isLost = { (fault: Fault) in
        if case .hypervisorCall(number, _) = fault { true } else { false }
      }
      guard case .hypervisorCall(_, let afterEffect)? = world.triggerFault(where: isLost) else {
        return try work(&world)
      }
      if afterEffect { _ = try work(&world) }
      world.emit(.hypervisorFailed(verb: verb, object: object))
      throw ForgeError(
        .hypervisor, "lost the connection to libvirt", on: object,
        observed: "Cannot recv data: Connection reset by peer", next: [.startHypervisor],
        disposition: .retry,
        code: .libvirtOutOfReach)
    }
  }

  /// Waits until a `hypervisorStalls` fault ends. The wait ignores cancellation, because a call
  /// that libvirt has queued cannot be withdrawn and still takes effect.
  private func waitOutStall() async {
    let end = cluster.read { world -> Moment? in
      for case .hypervisorStalls(name, let time, let length) in world.faults {
        let start = world.beginning.advanced(by: time)
        if (start..<start.advanced(by: length)).contains(world.now) {
          return start.advanced(by: length)
        }
      }
      return nil
    }
    if let end { await cluster.virtualClock.sleepEvenWhenCancelled(until: end) }
  }

  package func host() async throws(ForgeError) -> HostFacts {
    try await call("host") { world throws(ForgeError) in world.hostFacts(of: name) }
  }

  package func bridge(_ name: String) async throws(ForgeError) -> BridgeRecord? {
    try await call("bridge", name) { world throws(ForgeError) in
      world.bridges.contains(name) ? BridgeRecord(isBridge: true, mtu: 1500) : nil
    }
  }

  package func networks() async throws(ForgeError) -> [NetworkRecord] {
    try await call("networks") { world throws(ForgeError) in world.networkRecords }
  }

  package func ensureNetwork(_ definition: NetworkDefinition) async throws(ForgeError) {
    try await call("ensure-network", definition.name) { world throws(ForgeError) in
      try world.ensureNetwork(definition)
    }
  }

  package func removeNetwork(uuid: String) async throws(ForgeError) {
    try await call("remove-network", uuid) { world throws(ForgeError) in
      world.removeNetwork(uuid: uuid)
    }
  }

  package func pools() async throws(ForgeError) -> [PoolRecord] {
    try await call("pools") { world throws(ForgeError) in world.poolRecords(on: name) }
  }

  package func poolContents(uuid: String) async throws(ForgeError) -> PoolContents? {
    try await call("pool-contents", uuid) { world throws(ForgeError) in
      world.poolContents(uuid: uuid, on: name)
    }
  }

  package func knownVolumes(uuid: String) async throws(ForgeError) -> [String] {
    try await call("known-volumes", uuid) { world throws(ForgeError) in
      world.poolContents(uuid: uuid, on: name)?.volumes ?? []
    }
  }

  package func scanDirectory(
    of definition: PoolDefinition, downloading select: @escaping @Sendable ([String]) -> [String]
  ) async throws(ForgeError) -> PoolDirectory? {
    try await call("scan-directory", definition.path) { world throws(ForgeError) in
      try world.scanDirectory(of: definition, on: name, downloading: select)
    }
  }

  package func ensurePool(_ definition: PoolDefinition, adoptingFiles: Bool)
    async throws(ForgeError)
  {
    try await call("ensure-pool", definition.name) { world throws(ForgeError) in
      try world.ensurePool(definition, on: name, adoptingFiles: adoptingFiles)
    }
  }

  package func startPool(uuid: String) async throws(ForgeError) {
    try await call("start-pool", uuid) { world throws(ForgeError) in
      world.startPool(uuid: uuid, on: name)
    }
  }

  package func removePool(
    uuid: String, where isOurs: @escaping @Sendable (String) -> Bool
  ) async throws(ForgeError) {
    try await call("remove-pool", uuid) { world throws(ForgeError) in
      try world.removePool(uuid: uuid, on: name, where: isOurs)
    }
  }

  package func createVolume(
    _ volume: VolumeDefinition, in pool: String
  ) async throws(ForgeError) {
    try await call("create-volume", volume.name) { world throws(ForgeError) in
      try world.createVolume(volume, in: pool, on: name)
    }
  }

  package func uploadVolume(
    _ volume: VolumeDefinition, in pool: String, from content: ByteSource,
    progress: @escaping @Sendable (Int64) -> Void
  ) async throws(ForgeError) {
    let isCut = try await call("upload-volume", volume.name) { world throws(ForgeError) in
      try world.checkVolume(volume, in: pool, on: name)
      world.uploads += 1
      let number = world.uploads
      return world.triggerFault { $0 == .uploadCut(number) } != nil
    }
    try await cluster.transfer(content.count, cutInTheMiddle: isCut, progress: progress)
    if isCut {
      throw ForgeError(
        .hypervisor, "the upload was cut off", on: "\(pool)/\(volume.name)",
        observed: "stream aborted at \(content.count / 2) of \(content.count) bytes",
        disposition: .retry)
    }
    if case .file(let path, _, let sum?) = content, sum != SimulatedCluster.checksum(of: content) {
      throw ForgeError(
        .hypervisor, "the file changed since its checksum was computed", on: path)
    }
    try await call("upload-volume", volume.name) { world throws(ForgeError) in
      let bytes: [UInt8] = if case .bytes(let bytes) = content { bytes } else { [] }
      try world.createVolume(volume, in: pool, on: name, content: bytes)
    }
  }

  package func deleteVolume(_ volume: String, in pool: String) async throws(ForgeError) {
    try await call("delete-volume", volume) { world throws(ForgeError) in
      try world.deleteVolume(volume, in: pool, on: name)
    }
  }

  package func domains(withDefinitions: Bool) async throws(ForgeError) -> [DomainRecord] {
    try await call("domains") { world throws(ForgeError) in world.domainRecords(on: name) }
  }

  package func defineDomain(_ definition: DomainDefinition) async throws(ForgeError) {
    try await call("define-domain", definition.name) { world throws(ForgeError) in
      try world.defineDomain(definition, on: name)
    }
  }

  package func setMetadata(_ metadata: VMMetadata, uuid: String) async throws(ForgeError) {
    try await call("set-mark", uuid) { world throws(ForgeError) in
      try world.setMetadata(metadata, uuid: uuid)
    }
  }

  package func startDomain(uuid: String) async throws(ForgeError) {
    try await call("start-domain", uuid) { world throws(ForgeError) in
      try world.startDomain(uuid: uuid, on: name)
    }
  }

  package func growVolume(
    _ volume: VolumeDefinition, in pool: String
  ) async throws(ForgeError) -> Bool {
    try await call("grow-volume", volume.name) { world throws(ForgeError) in
      try world.growVolume(volume, in: pool, on: name)
    }
  }

  package func volumes(
    _ names: [String], in pool: String
  ) async throws(ForgeError) -> [VolumeRecord] {
    try await call("volumes", pool) { world throws(ForgeError) in
      let volumes = world.pools[try world.activePool(pool, on: name)]?.volumes ?? [:]
      return names.compactMap { volumes[$0]?.record }
    }
  }

  package func resizeDomain(
    to definition: DomainDefinition, parts: Set<MachinePart>
  ) async throws(ForgeError) {
    try await call("define-domain", definition.name) { world throws(ForgeError) in
      try world.defineDomain(
        definition, on: name, keeping: try world.domain(definition.uuid).record)
    }
  }

  package func files(at paths: Set<String>) async throws(ForgeError) -> [String: VolumeRecord] {
    try await call("files") { world throws(ForgeError) in world.files(at: paths, on: name) }
  }

  package func downloadVolume(_ volume: String, in pool: String, limit: Int)
    async throws(ForgeError) -> [UInt8]
  {
    try await call("download-volume", volume) { world throws(ForgeError) in
      guard
        let content = world.pools[try world.activePool(pool, on: name)]?.volumes[volume]?.content,
        content.count <= limit
      else { throw SimulatedWorld.fault("no such volume within the limit", on: volume) }
      return content
    }
  }

  package func setAutostart(_ isOn: Bool, uuid: String) async throws(ForgeError) {
    try await call("set-autostart", uuid) { world throws(ForgeError) in
      let name = try world.domain(uuid).record.name
      world.domains[uuid]?.record.autostarts = isOn
      world.change(.hypervisor(verb: "set-autostart", object: name))
    }
  }

  package func setLinkUp(uuid: String) async throws(ForgeError) {
    try await call("set-link", uuid) { world throws(ForgeError) in
      let record = try world.domain(uuid).record
      guard record.isLinkDown else { return }
      world.domains[uuid]?.record.isLinkDown = false
      world.change(.hypervisor(verb: "set-link", object: record.name))
      world.membershipChanged()
    }
  }

  package func reattach(uuid: String) async throws(ForgeError) {
    try await call("reattach", uuid) { world throws(ForgeError) in try world.reattach(uuid: uuid) }
  }

  package func destroyDomain(uuid: String) async throws(ForgeError) {
    try await call("destroy-domain", uuid) { world throws(ForgeError) in
      try world.destroyDomain(uuid: uuid)
    }
  }

  package func shutDownDomain(uuid: String, at time: Int64) async throws(ForgeError) {
    try await call("shut-down-domain", uuid) { world throws(ForgeError) in
      try world.shutDownDomain(uuid: uuid, at: time)
    }
  }

  package func snapshots() async throws(ForgeError) -> [SnapshotRecord] {
    try await call("snapshots") { world throws(ForgeError) in world.snapshotRecords(on: name) }
  }

  package func createSnapshot(_ snapshot: String, uuid: String) async throws(ForgeError) {
    try await call("create-snapshot", uuid) { world throws(ForgeError) in
      try world.createSnapshot(snapshot, uuid: uuid)
    }
  }

  package func revertDomain(uuid: String, to snapshot: String) async throws(ForgeError) {
    try await call("revert-domain", uuid) { world throws(ForgeError) in
      try world.revertDomain(uuid: uuid, to: snapshot)
    }
  }

  package func deleteSnapshot(_ snapshot: String, uuid: String) async throws(ForgeError) {
    try await call("delete-snapshot", uuid) { world throws(ForgeError) in
      try world.deleteSnapshot(snapshot, uuid: uuid)
    }
  }

  package func undefineDomain(uuid: String) async throws(ForgeError) {
    try await call("undefine-domain", uuid) { world throws(ForgeError) in
      try world.undefineDomain(uuid: uuid)
    }
  }

  package func addresses(uuid: String) async throws(ForgeError) -> [IPv4Address] {
    try await call("addresses", uuid) { world throws(ForgeError) in
      guard let disk = world.domains[uuid]?.disk, let node = world.machines[disk], node.isUp
      else { return [] }
      return node.address.map { [$0] } ?? []
    }
  }

  /// Returns the XML that libvirt would have received, or only a foreign domain's name and UUID.
  package func domainXML(uuid: String) async throws(ForgeError) -> String {
    try await call("domain-xml", uuid) { world throws(ForgeError) in
      try world.domainXML(uuid: uuid)
    }
  }

  package func openConsole(uuid: String) async throws(ForgeError) -> any SerialConsole {
    let text = await consoleTail(uuid: uuid, lines: .max)
    try await call("open-console", uuid) { world throws(ForgeError) in
      guard world.domains[uuid]?.record.state == .running else {
        throw ForgeError(.hypervisor, "cannot open the console: domain is not running", on: uuid)
      }
      guard world.consoles.insert(uuid).inserted else {
        throw ForgeError(
          .hypervisor, "cannot open the console: another client has it", on: uuid)
      }
    }
    return SimulatedConsole(cluster: cluster, uuid: uuid, printing: text)
  }

  package func consoleTail(uuid: String, lines: Int) async -> String {
    guard (try? await LeaseFence.pass()) != nil else { return "" }
    await waitOutStall()
    return cluster.change { world in
      guard let disk = world.domains[uuid]?.disk, let node = world.machines[disk]
      else { return "" }
      let boot = node.console.isEmpty ? "boot \(node.boots) of \(node.hostname)" : node.console
      return ConsoleLog.tail(
        of: Array((boot + (node.isListening ? "\nlogin:" : "")).utf8), lines: lines)
    }
  }
}
