import ForgeClusterAccess
import ForgeDCOS
package import ForgeEngine
import ForgeGenconf
package import ForgeModel
import ForgeNodeProtocol
package import ForgePlanning
import ForgeSupport

/// The `adopt` command for an imported cluster. It marks each node as managed and records there the
/// DC/OS configuration that the node runs. The record comes from the node, not from `genconf/`, so
/// that `plan` shows any edit since the import.
package struct AdoptImported: Sendable {
  private let spec: ClusterSpec
  private let context: ForgeContext
  private let connections: NodeConnections
  private let genconf: GenconfFiles?
  /// The text of the DC/OS configuration that the last `import` found.
  package var base: String?
  /// The error, if the files that the last `import` wrote cannot be read for comparison.
  package var unreadableImport: ForgeError?

  /// Creates the command. Without `genconf`, a node whose configuration was edited is refused.
  package init(
    _ spec: ClusterSpec, keys: ClusterKeys, genconf: GenconfFiles?, context: ForgeContext
  ) {
    self.spec = spec
    self.context = context
    self.genconf = genconf
    connections = NodeConnections(spec, keys: keys, shell: context.shell)
  }

  package struct Prepared: Sendable {
    /// A step for each node that is not adopted yet, has an outdated record, or is refused.
    package let plan: Plan
    fileprivate let records: [NodeName: Result<Adoption, ForgeError>]

    package var nodes: [NodeName] { records.filter { (try? $1.get()) != nil }.keys.sorted() }
  }

  package func prepare() async throws(ForgeError) -> Prepared {
    if let unsupported = spec.unsupported { throw unsupported }
    let readings = await connections.closing { await connections.describe(spec.nodes) }
    for case .success(let own)? in spec.members.map({ readings[$0.name] }) {
      let about = own.about
      let error = ClusterSpec.unsupported(
        spec.name, isEnterprise: about.isEnterprise, about.provider)
      if let error { throw error }
    }
    try checkImport(against: spec.nodes(.master).compactMap { try? readings[$0.name]?.get() })
    var records: [NodeName: Result<Adoption, ForgeError>] = [:]
    var steps: [PlannedStep] = []
    var firstWith: [String: NodeName] = [:]
    for node in spec.nodes {
      var reason = "not adopted yet"
      do throws(ForgeError) {
        guard let own = try readings[node.name]?.get() else { continue }
        if own.about.hasRecord { reason = "its record is outdated" }
        guard let adoption = try adoption(of: node, own) else { continue }
        records[node.name] = .success(adoption)
      } catch {
        var error = error
        error.disposition = .final
        if error.code == .changedByHand {
          if let first = firstWith[error.observed] {
            error.observed = "the same as on \(first)"
          } else {
            firstWith[error.observed] = node.name
          }
        }
        records[node.name] = .failure(error)
      }
      let limit = StepKind.adopt.row.limit(spec.limits)
      steps.append(PlannedStep(.plain(StepID(.adopt, node.name)), reason: reason, limit: limit))
    }
    return Prepared(plan: Plan(steps: steps), records: records)
  }

  /// Throws if most masters' configuration has changed since the import, or if that cannot be
  /// checked. If `adopt` recorded the change, `up` would mistake it for an edit of `genconf/` and
  /// undo it.
  private func checkImport(against masters: [NodeDescription]) throws(ForgeError) {
    guard !masters.contains(where: \.about.hasRecord) else { return }
    if let error = unreadableImport {
      throw ForgeError(
        .refused, "cannot be checked for changes since the import", on: spec.name,
        observed: [error.subject, error.summary, error.observed].filter { !$0.isEmpty }
          .joined(separator: ": "),
        next: [
          .external(.provideFile, "make the files in \(spec.dcos.genconf) complete and readable"),
          .external(.changeArguments, "import the cluster again, into an empty directory"),
        ], disposition: .final)
    }
    guard let base, let genconf else { return }
    let files = GenerationInputs(spec.dcos.version, installer: nil, genconf)
    let changed = masters.map { NodeDrift.changes(on: $0.active, since: base, missingFrom: files) }
      .filter { !$0.isEmpty }
    guard changed.count * 2 > masters.count else { return }
    throw ForgeError(
      .refused, "has changed since the import", on: spec.name,
      observed: changed[0].map(\.description).joined(separator: "\n"),
      next: [.edit(spec.driftAdvice)],
      disposition: .final)
  }

  private func refusal(
    _ node: NodeSpec, _ summary: String, _ observed: String, _ next: Remedy...
  ) -> ForgeError {
    ForgeError(.refused, summary, on: "\(node.name)", observed: observed, next: next)
  }

  /// Returns what to write to the node, or nil if it is adopted and its record is current.
  private func adoption(of node: NodeSpec, _ own: NodeDescription) throws(ForgeError) -> Adoption? {
    let claim = own.about.claim
    guard spec.accepts(claim: claim, of: node.name) || claim.isEmpty && !own.about.hasRecord else {
      throw refusal(
        node, "is already managed through another cluster file",
        claim.isEmpty ? "dcosforge created it" : claim.shortened(to: 200),
        .external(.changeArguments, "use that file"),
        .external(
          .fixNode,
          "if it is lost, move /var/lib/dcosforge aside on the node; it may hold saved data"))
    }
    var adoption = Adoption(claim: spec.claim(of: node.name))
    adoption.oldClaim = claim
    adoption.oldInputs = own.active.record.inputs
    adoption.id = own.active.record.id
    if node.role.isAgent, !own.about.hasRecord {
      adoption.attributes = AgentAttributes(node.attributes).text
    }
    if own.dcos != .absent {
      adoption.inputs =
        own.about.hasRecord ? try updatedRecord(of: node, own) : try firstRecord(of: node, own)
    }
    let isCurrent = [adoption.claim, spec.claimByMasters(of: node.name)].contains(claim)
    return isCurrent && adoption.inputs.isEmpty ? nil : adoption
  }

  private func firstRecord(of node: NodeSpec, _ own: NodeDescription) throws(ForgeError) -> String {
    guard own.dcos == .installed(node.role), own.active.version != nil else {
      throw refusal(
        node, "has no complete DC/OS installation as \(node.role.rawValue)", "",
        .edit("correct its role in the cluster file"),
        .external(.reimageMachine, "reinstall its operating system", erasing: "its system disk"))
    }
    let genconf = try RecoveredGenconf(own.active.files, of: "\(node.name)")
    let ids = Set([own.about.clusterID, spec.imported?.clusterID ?? ""])
      .subtracting(["", ImportedSpec.unknownID])
    let masters = Set(spec.nodes(.master).map(\.address))
    guard ids.count < 2, genconf.masters.isEmpty || Set(genconf.masters) == masters else {
      throw refusal(
        node, "belongs to another cluster",
        "cluster ID \(own.about.clusterID), masters \(genconf.values["master_list"] ?? "unknown")"
          .shortened(to: 300), .edit("remove it from the cluster file"))
    }
    return try GenerationInputs(own.active, of: "\(node.name)").text
  }

  /// Returns the configuration to record on the node, or an empty string if its record is current.
  /// Throws if `genconf/` lacks a change made on the node by hand, because `up` would undo that
  /// change once it was recorded.
  private func updatedRecord(of node: NodeSpec, _ own: NodeDescription) throws(ForgeError) -> String
  {
    guard own.dcos.isFinished else { return "" }
    let drift = NodeDrift(own.active, known: genconf.map { [$0] } ?? [])
    let wanted = genconf.map { GenerationInputs(spec.dcos.version, installer: nil, $0) }
    let missing =
      wanted.map(drift.edits(missingFrom:)) ?? (drift.outdatesRecord ? drift.changes : [])
    guard missing.isEmpty else {
      let advice = "to keep it, \(spec.driftAdvice); \(dcosforge: "plan") shows the way to undo it"
      throw ForgeError(
        .refused, "was changed outside dcosforge, and the files lack that change",
        on: "\(node.name)", observed: missing.map(\.description).joined(separator: "\n"),
        next: [.edit(advice)], code: .changedByHand)
    }
    // Also rewrite the DC/OS configuration recorded on the node if it contains JSON. dcosforge up
    // to commit f3c29dd stored such values in clear text, including secrets.
    let hasClearText = own.active.record.inputs.contains("{") && !drift.inputs.text.contains("{")
    return !drift.outdatesRecord && !hasClearText ? "" : drift.inputs.text
  }

  /// Adopts the nodes. A failure on a node is returned in the report, not thrown.
  package func run(_ prepared: Prepared, delegate: some RunDelegate) async throws -> RunReport {
    try await PlanRunner(context, delegate).runAdoption(prepared.plan, of: spec, over: connections)
    {
      (step, _) async throws(ForgeError) in
      guard let node = step.id.node.flatMap(spec.node),
        let adoption = try prepared.records[node.name]?.get()
      else { throw ForgeError(.internalFault, "was not inspected", on: "\(step.id)") }
      if let other = try await connections.run(adoption, on: node).other {
        throw ForgeError(
          .refused, "was adopted through another cluster file meanwhile", on: "\(node.name)",
          observed: other.shortened(to: 200),
          next: [.external(.changeArguments, "use that file")], disposition: .final)
      }
      return .changed(adoption.oldClaim.isEmpty ? "adopted" : "record updated")
    }
  }
}
