import ForgeClusterAccess
import ForgeDCOS
package import ForgeEngine
import ForgeGenconf
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import ForgeState
import ForgeSupport

/// Takes over the management of an imported cluster: marks its nodes, and records on each what its
/// DC/OS was installed from.
///
/// The record comes from the node, not from `genconf/`: an edit since the import shows in `plan`.
package struct AdoptImported: Sendable {
  private let spec: ClusterSpec
  private let context: ForgeContext
  private let connections: NodeConnections

  package init(_ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext) {
    self.spec = spec
    self.context = context
    connections = NodeConnections(spec, keys: keys, shell: context.shell)
  }

  /// What there is to write.
  package struct Prepared: Sendable {
    /// A step for each node that is not adopted yet, or cannot be.
    package let plan: Plan
    fileprivate let records: [NodeName: Result<String, ForgeError>]

    /// The nodes that will be written to.
    package var nodes: [NodeName] { records.filter { (try? $1.get()) != nil }.keys.sorted() }
  }

  /// Inspects all nodes; changes nothing.
  package func prepare() async throws(ForgeError) -> Prepared {
    if let unsupported = spec.unsupported { throw unsupported }
    let readings = await connections.closing { await connections.describe(spec.nodes) }
    var records: [NodeName: Result<String, ForgeError>] = [:]
    for node in spec.nodes {
      do throws(ForgeError) {
        guard let own = try readings[node.name]?.get() else { continue }
        records[node.name] = try record(of: node, own).map { .success($0) }
      } catch {
        var error = error
        error.disposition = .final
        records[node.name] = .failure(error)
      }
    }
    let steps = spec.nodes.filter { records[$0.name] != nil }.map {
      PlannedStep(
        StepID(.adopt, $0.name), reason: "not adopted yet",
        limit: StepKind.adopt.row.limit(spec.limits))
    }
    return Prepared(plan: Plan(steps: steps), records: records)
  }

  /// The inputs to record, empty without DC/OS; nil if the node is adopted already.
  private func record(of node: NodeSpec, _ own: NodeDescription) throws(ForgeError) -> String? {
    func refusal(_ summary: String, _ observed: String, _ advice: String) -> ForgeError {
      ForgeError(.refused, summary, on: "\(node.name)", observed: observed, advice: advice)
    }
    let isClaimed = own.about.claim == spec.claim(of: node.name)
    guard isClaimed || own.about.claim.isEmpty && !own.about.hasRecord else {
      throw refusal(
        "is already managed through another cluster file",
        own.about.claim.isEmpty ? "dcosforge created it" : own.about.claim.shortened(to: 200),
        "use that file; or, if it is lost, remove /var/lib/dcosforge on the node")
    }
    if isClaimed, own.about.hasRecord { return nil }
    guard own.dcos != .absent else { return isClaimed ? nil : "" }
    guard own.dcos == .installed(node.role), let version = own.version else {
      throw refusal(
        "has no complete DC/OS installation as \(node.role.rawValue)", "",
        "correct its role in the cluster file, or reimage the machine")
    }
    let genconf = try RecoveredGenconf(own.files, of: "\(node.name)")
    let ids = Set([own.about.clusterID, spec.imported?.clusterID ?? ""])
      .subtracting(["", ImportedSpec.unknownID])
    let masters = Set(spec.nodes(.master).map(\.address))
    guard ids.count < 2, genconf.masters.isEmpty || Set(genconf.masters) == masters else {
      throw refusal(
        "belongs to another cluster",
        "cluster ID \(own.about.clusterID), masters \(genconf.values["master_list"] ?? "unknown")"
          .shortened(to: 300), "remove it from the cluster file")
    }
    return GenerationInputs(version, installer: nil, GenconfFiles(genconf)).text
  }

  /// Writes on the nodes; what fails on one is in the report.
  package func run(
    _ prepared: Prepared, show: @Sendable (Plan) -> Void = { _ in }
  ) async -> RunReport {
    show(prepared.plan)
    return await connections.closing {
      await Engine.run(prepared.plan, of: spec.name, within: spec.parallel, as: "adopt", context) {
        (step, _) async throws(ForgeError) in
        guard let node = step.id.node.flatMap(spec.node),
          let inputs = try prepared.records[node.name]?.get()
        else { throw ForgeError(.internalFault, "was not inspected", on: "\(step.id)") }
        let result = try await connections.run(
          .claim(spec.claim(of: node.name), inputs: inputs), on: node,
          timeout: connections.queryTimeout)
        if let other = try AuthorizeReport(result, on: node.name).other {
          throw ForgeError(
            .refused, "was adopted through another cluster file meanwhile", on: "\(node.name)",
            observed: other.shortened(to: 200), disposition: .final)
        }
        return .changed("adopted")
      }
    }
  }
}
