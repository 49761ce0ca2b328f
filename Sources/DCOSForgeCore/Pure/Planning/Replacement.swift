package import ForgeModel

/// A replacement tracks which nodes get new VMs in a run.
///
/// It starts with the nodes that `wipe` names. `up` and `repair` add the nodes with broken VMs.
package struct Replacement: Hashable, Sendable {
  package var nodes: Set<NodeName>
  /// This becomes true once the VMs' metadata and the state directory record the replacement.
  package var isCommitted = false

  package init(for request: Request) { nodes = Set(request.wiping) }
}

extension Blueprint {
  /// The journal lists every run that replaces a VM as a `wipe`, whichever command started it.
  package var journalName: String {
    if !replacement.nodes.isEmpty { return Command.wipe.rawValue }
    return request.action == .repair(.start) ? Command.repair.rawValue : request.command.rawValue
  }

  /// Only an `up` that replaces no VM restarts running VMs to apply their new size.
  var appliesResizes: Bool { request.command == .up && replacement.nodes.isEmpty }
}
