package import ForgeModel

/// A replacement tracks which nodes get new VMs in a run. It starts with the nodes that `wipe`
/// names. `up` and `repair` add the nodes with broken VMs.
package struct Replacement: Hashable, Sendable {
  package var nodes: Set<NodeName>
  /// The nodes that an earlier plan of this command has already taken hold of.
  package var committed: Set<NodeName> = []
  /// The system disk that each node's new VM records as the one that it replaced.
  package var disks: [NodeName: String] = [:]

  package init(for request: Request) { nodes = Set(request.wiping) }
}

extension Blueprint {
  /// This is the command name under which the journal lists the run. Every run that replaces a VM
  /// is listed as a `wipe`, whichever command started it.
  package var journalName: String {
    if !replacement.nodes.isEmpty { return Command.wipe.rawValue }
    return request.action == .repair(.start) ? Command.repair.rawValue : request.command.rawValue
  }

  /// This is true if the run restarts running VMs to apply their new size, which only an `up` that
  /// replaces no VM does.
  var appliesResizes: Bool { request.command == .up && replacement.nodes.isEmpty }
}
