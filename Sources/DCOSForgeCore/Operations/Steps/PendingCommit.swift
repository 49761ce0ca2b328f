import ForgeClusterAccess
import ForgeEngine
package import ForgeModel
package import ForgePlanning
import ForgePorts
import ForgeSupport

/// A plan's decision to wipe nodes, or to start or abandon a snapshot restore. The steps record it
/// in the VMs' metadata as late as they can, so that a run that stops earlier leaves no trace.
package final class PendingCommit: Sendable {
  package typealias Advance = @Sendable ([NodeName: Int]) throws(ForgeError) -> Void

  private let commit: Commit?
  private let advanceGenerations: Advance
  private let held = Locked<Set<NodeName>>([])

  package init(_ commit: Commit? = nil, advanceGenerations: @escaping Advance = { _ in }) {
    self.commit = commit
    self.advanceGenerations = advanceGenerations
  }

  /// The nodes whose wipe is recorded, and so survives an interruption.
  package var nodes: Set<NodeName> { held.withLock(\.self) }

  var wipe: WipeCommit? { if case .wipe(let wipe)? = commit { wipe } else { nil } }

  /// Records the node's wipe, if it is planned, and advances its generation. All masters of a wipe
  /// are recorded at once. Wiping only some could leave a minority that later runs mistake for the
  /// cluster's last copy, or an empty majority that outvotes the rest.
  func store(for node: NodeName, _ context: StepContext) async throws(ForgeError) {
    guard let wipe, wipe.generations[node] != nil, !nodes.contains(node),
      let own = context.spec.node(node)
    else { return }
    let group = (own.role == .master ? context.spec.nodes(.master) : [own]).filter {
      wipe.generations[$0.name] != nil
    }
    try await context.machines.updateMetadata(of: group) { (metadata) throws(ForgeError) in
      if let event = wipe.events[metadata.node] { try metadata.apply(event) }
    }
    try held.withLock { (held) throws(ForgeError) in
      guard !held.contains(node) else { return }
      let names = group.map(\.name)
      try advanceGenerations(wipe.generations.filter { names.contains($0.key) })
      held.formUnion(names)
    }
  }

  /// Records in every VM's metadata that a snapshot restore has begun, or is abandoned.
  func recordRestore(_ context: StepContext) async throws(ForgeError) {
    guard case .restore(let event)? = commit else { return }
    let writer = context.machines.writer
    let vms = context.blueprint.identity.owned(among: try await context.forge.hypervisors.domains())
    do throws(ForgeError) {
      for (record, old) in vms {
        var metadata = old
        try metadata.apply(event)
        try await writer.write(metadata, to: record)
      }
    } catch {
      // No disk has changed yet, so each VM gets its old metadata back, with any earlier restore
      // that was pending in it.
      guard case .restoreBegun = event else { throw error }
      for (record, old) in vms where (try? await writer.write(old, to: record)) == nil { break }
      throw error
    }
  }
}
