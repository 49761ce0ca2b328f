import ForgeModel
import ForgeNodeProtocol

/// Nodes of a cluster that dcosforge did not install.
extension SimulatedWorld {
  func description(of node: SimulatedNode) -> CommandResult {
    var about = NodeDescription.Record(
      hostname: node.hostname, address: node.address?.description ?? "")
    about.claim = node.claim ?? ""
    about.hasRecord = node.hasRecord && node.installedFrom != nil
    if node.installedRole == .master, ensemble.firstComplete != nil {
      about.clusterID = "simulated"
    }
    return Self.printed(NodeDescription.text(about, installation(of: node), files: node.genconf))
  }

  mutating func claim(_ claim: String, inputs: String, on disk: String) {
    guard let node = machines[disk], node.claim ?? claim == claim else { return }
    machines[disk]?.claim = claim
    if !inputs.isEmpty, !node.hasRecord {
      machines[disk]?.installedFrom = inputs
      machines[disk]?.hasRecord = true
    }
    change(.changed(node.name, "claim"))
  }

  func inspection(of url: String, by node: SimulatedNode) -> CommandResult {
    func id(_ genconf: [String: [UInt8]]) -> String {
      "dcos-config--setup_\(SHA256Sum(hashing: genconf["config"] ?? []))"
    }
    let served = served(at: url)
    let installer =
      served.map { FetchedInstaller(url: url, sum: "\($0.installer)") }
      ?? FetchedInstaller(url: url, sum: "", status: 7, http: 0)
    return Self.printed(
      ServedInstallation.text(
        installer, served: served.map { id($0.genconf) } ?? "", active: id(node.genconf)))
  }
}
