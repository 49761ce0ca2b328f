import ForgeModel
import ForgeNodeProtocol

/// The node scripts that import and adopt a cluster that dcosforge did not install.
extension SimulatedWorld {
  func description(of node: SimulatedNode) -> CommandResult {
    var about = NodeDescription.Record(
      hostname: node.hostname, address: node.address?.description ?? "")
    about.claim = node.claim ?? ""
    about.hasRecord = node.hasRecord && node.installedFrom != nil
    if node.installedRole == .master, ensemble.firstComplete != nil {
      about.clusterID = "simulated"
    }
    return Self.printed(
      NodeDescription.text(
        about, installation(of: node), active(on: node), restoring: node.restoring))
  }

  /// Returns the node's package names. A simulated node has no package files.
  func packages(_ request: PackageRequest, of node: SimulatedNode) -> CommandResult {
    guard request == .build else { return Self.printed(NodeReport.end) }
    let version = active(on: node).version ?? .default
    return Self.printed(
      DCOSBuild.text(release: "\(version)", packages: ["dcos-image--1", "mesos--1"]))
  }

  private func active(on node: SimulatedNode) -> ActiveConfiguration {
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

  func inspection(of url: String, by node: SimulatedNode) -> CommandResult {
    func id(_ genconf: [String: [UInt8]]) -> String {
      "dcos-config--setup_\(SHA256Sum(hashing: genconf["config"] ?? []))"
    }
    let served = served(at: url)
    let installer =
      served.map { FetchedInstaller(url: url, sum: "\($0.files.installer)") }
      ?? FetchedInstaller(url: url, sum: "", status: 7, http: 0)
    return Self.printed(
      ServedInstallation.text(
        installer, served: served.map { id($0.genconf) } ?? "", active: id(node.genconf),
        files: served?.files))
  }
}
