import ForgeModel
import ForgeNodeProtocol

/// The node scripts that import and adopt a cluster that dcosforge did not install.
extension SimulatedWorld {
  fileprivate func description(of node: SimulatedNode) -> CommandResult {
    var about = NodeDescription.Record(
      hostname: node.hostname, address: node.address?.description ?? "")
    about.claim = node.claim ?? ""
    about.hasRecord = node.hasRecord && node.installedFrom != nil
    if node.installedRole == .master, ensemble.firstComplete != nil {
      about.clusterID = "simulated"
    }
    return .printed(
      NodeDescription.text(
        about, installation(of: node), active(on: node), restoring: node.restoring))
  }

  fileprivate func active(on node: SimulatedNode) -> ActiveConfiguration {
    var active = ActiveConfiguration()
    let installation = installation(of: node)
    active.files = node.genconf
    active.record.release = installation.release ?? ""
    active.record.id = installation.configuration ?? ""
    active.record.inputs = installedFrom(node) ?? ""
    guard node.hasRecord else { return active }
    active.record.recordedID = node.staleRecord == nil ? active.record.id : "dcos-config--setup_0"
    return active
  }

  func drift(on node: SimulatedNode) -> ActiveConfiguration? {
    node.staleRecord == nil || node.unfinishedChange != nil ? nil : active(on: node)
  }

  mutating func claim(_ adoption: Adoption, on disk: String) {
    guard let node = machines[disk], [adoption.claim, adoption.oldClaim].contains(node.claim ?? "")
    else { return }
    machines[disk]?.claim = adoption.claim
    if !adoption.inputs.isEmpty, installedFrom(node) ?? "" == adoption.oldInputs {
      machines[disk]?.installedFrom = adoption.inputs
      machines[disk]?.hasRecord = true
      if let text = adoption.attributes { machines[disk]?.attributes.files.applied = text }
      machines[disk]?.staleRecord = nil
    }
    change(.changed(node.name, "claim"))
  }

  fileprivate func inspection(of url: String, by node: SimulatedNode) -> CommandResult {
    func id(_ genconf: [String: [UInt8]]) -> String {
      "dcos-config--setup_\(SHA256Sum(hashing: genconf["config"] ?? []))"
    }
    let served = served(at: url)
    let installer =
      served.map { FetchedInstaller(url: url, sum: "\($0.files.installer)") }
      ?? FetchedInstaller(url: url, sum: "", status: 7, http: 0)
    return .printed(
      ServedInstallation.text(
        installer, served: served.map { id($0.genconf) } ?? "", active: id(node.genconf),
        files: served?.files))
  }
}

extension DescriptionRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.query { world, node in world.description(of: node) }
  }
}

extension ServedInstallationRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.query { world, node in world.inspection(of: url, by: node) }
  }
}

extension Adoption: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.work(.zero) { $0.claim(self, on: $1.disk) }
    guard let other = try run.node.claim, other != claim else {
      return .printed(AuthorizeReport.text(isNew: true))
    }
    return .printed(AuthorizeReport.text(claimedBy: other))
  }
}

extension LeaseRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.work(.milliseconds(50)) { world, node -> Void in
      world.machines[node.disk]?.apply(self)
    }
    return .done(try run.node.lease?.line ?? "")
  }
}

extension BuildRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.query { world, node in
      let version = world.active(on: node).version ?? .default
      return .printed(
        DCOSBuild.text(release: "\(version)", packages: ["dcos-image--1", "mesos--1"]))
    }
  }
}

extension ListingRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    // A simulated node has no package files.
    try await run.query { _, _ in .printed(NodeReport.end) }
  }
}

extension ArchiveRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.query { _, _ in .printed("") }
  }
}
