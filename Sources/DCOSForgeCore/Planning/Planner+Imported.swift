import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// Clusters that somebody else installed.
extension Planner {
  /// Whether the node's packages, Docker and settings stay as they are: they work.
  func keepsSystem(_ situation: Situation) -> Bool {
    guard spec.imported != nil, let facts = situation.facts else { return false }
    guard situation.node.role == .bootstrap else { return facts.dcos.isFinished }
    return facts.prerequisites.contains { $0.item == "docker:service" && !$0.isToDo }
  }

  /// Why the cluster can only be read; nil if it can be managed.
  func unsupportedRefusal(_ situations: [Situation]) -> ForgeError? {
    guard spec.imported != nil else { return nil }
    if let unsupported = spec.unsupported { return unsupported }
    let origins = situations.filter { $0.node.role != .bootstrap }.compactMap(\.facts?.machine).lazy
    let unsupported = origins.compactMap {
      ClusterSpec.unsupported(spec.name, isEnterprise: $0.isEnterprise ?? false, $0.provider ?? "")
    }
    return unsupported.first
  }

  /// The one refusal that makes all others pointless; nil if there is none.
  func importRefusal(_ situations: [Situation]) -> ForgeError? {
    guard spec.imported != nil else { return nil }
    let unclaimed = situations.filter { $0.facts?.machine?.claim.isEmpty == true }
    guard unclaimed.isEmpty else {
      let names = unclaimed.prefix(5).map(\.node.name.description).joined(separator: ", ")
      return ForgeError(
        .refused, "\(unclaimed.count.of("node")) not adopted yet", on: spec.name,
        observed: names + (unclaimed.count > 5 ? ", …" : ""),
        next: [.run("adopt")], advice: "it shows what it writes and asks first")
    }
    guard spec.bootstrap == nil, !upgrade.nodes.isEmpty, upgrade.forbidden.isEmpty,
      driftRefusal == nil
    else { return nil }
    let names = upgrade.nodes.map(\.name.description).brief
    return ForgeError(
      .refused, "this change needs a bootstrap node and the installer", on: spec.name,
      observed: (upgrade.lines { _ in "" } + ["installed with the old values: \(names)"])
        .joined(separator: "\n"),
      next: [
        .revert(),
        .edit(
          "add a node with the role bootstrap, put dcos_generate_config.sh next to the "
            + "cluster file (`dcosforge recover-installer` rebuilds a lost one) and run "
            + "`dcosforge adopt`"),
      ])
  }
}
