import ForgeClusterAccess
import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgeSupport

/// The node from whose packages an installer is rebuilt, and a second node to compare it with.
struct InstallerSource: Sendable {
  let node: NodeSpec
  private(set) var second: NodeSpec?
  let build: DCOSBuild
  private(set) var warnings: [String] = []

  /// Selects the nodes, preferring agents as masters are busier. If the operator has `chosen` one,
  /// DC/OS versions may be mixed, as the unfinished upgrade may be why the installer is needed.
  init(
    _ spec: ClusterSpec, chosen: NodeSpec?, connections: NodeConnections
  ) async throws(ForgeError) {
    let members = [NodeRole.agent, .publicAgent, .master].flatMap(spec.nodes)
    let readings = await connections.describe(members)
    let found = members.compactMap { node -> (node: NodeSpec, own: NodeDescription)? in
      guard case .success(let own)? = readings[node.name], own.dcos.isFinished else { return nil }
      return (node, own)
    }
    if found.contains(where: \.own.about.isEnterprise),
      let refusal = ClusterSpec.unsupported(spec.name, isEnterprise: true, "")
    {
      throw refusal
    }
    guard let (node, own) = found.first(where: { chosen == nil || $0.node == chosen }) else {
      let name = (chosen ?? members.last)?.name
      _ = try name.flatMap { readings[$0] }?.get()
      throw ForgeError(
        .refused, "DC/OS is not installed", on: chosen?.name.description ?? spec.name,
        next: [.external(.changeArguments, "choose a master or agent that runs DC/OS with --node")])
    }
    try Self.refuseUpgrade(chosen == nil ? found : [(node, own)], of: spec)
    self.node = node
    build = try await connections.run(BuildRequest(), on: node)
    let ids = build.packages
    func inactive(on own: NodeDescription) -> [PackageID] {
      let active = Set(
        own.about.packages.split(separator: "\n").compactMap { $0.split(separator: "/").last })
      return ids.filter { !active.contains($0.description[...]) }
    }
    let replaced = inactive(on: own)
    second =
      found.first { $0.node != node && Set(inactive(on: $0.own)).isSubset(of: replaced) }?.node
    if !replaced.isEmpty {
      warnings.append(
        "\(node.name) does not run these packages of its configuration, which are recovered as "
          + "the installer had them: \(replaced.map(\.name).brief)")
    }
    let unreachable = members.filter { (try? readings[$0.name]?.get()) == nil }
    if !unreachable.isEmpty {
      warnings.append("not checked: \(unreachable.map { "\($0.name)" }.brief)")
    }
  }

  private static func refuseUpgrade(
    _ nodes: [(node: NodeSpec, own: NodeDescription)], of spec: ClusterSpec
  ) throws(ForgeError) {
    let states = Dictionary(grouping: nodes) {
      $0.own.release.isEmpty || GenerationInputs.isUnfinished($0.own.active.record.inputs)
        ? "interrupted" : $0.own.release.shortened(to: 40)
    }
    guard states.count == 1, let release = states.keys.first, release != "interrupted" else {
      let lines = states.map { "\($0): \($1.map { "\($0.node.name)" }.brief)" }
      throw .unfinishedUpgrade(lines.sorted().joined(separator: "\n"), on: spec.name)
    }
    guard release == spec.dcos.version.description else {
      throw ForgeError(
        .refused, "only the running version can be recovered", on: spec.name,
        observed: "\(nodes[0].node.name) runs \(release), dcos.version is \(spec.dcos.version)",
        next: [.edit("set dcos.version to \(release)")], disposition: .final)
    }
  }
}
