package import ForgeModel
import ForgeSupport

/// Whether the VMs that carry the cluster's name are those of this state directory.
///
/// A name is unique on a hypervisor, but any of its users can write it into a cluster file.
package struct ClusterOwnership: Sendable {
  private let spec: ClusterSpec
  private var keys: ClusterKeys
  package let vms: [(record: DomainRecord, metadata: VMMetadata)]
  /// Without any VM, the metadata beside the disks.
  private let vmMetadata: [VMMetadata]
  private var userKey: String

  package init(
    _ spec: ClusterSpec, keys: ClusterKeys, domains: [DomainRecord], keptDisks: [KeptDisk] = []
  ) {
    self.spec = spec
    self.keys = keys
    vms = ClusterIdentity(spec).owned(among: domains)
    vmMetadata = vms.isEmpty ? keptDisks.compactMap(\.metadata) : vms.map(\.metadata)
    userKey = Blueprint.userKeyPart(keys.userPublicLine)
  }

  /// The same VMs, compared with other keys.
  package func with(_ keys: ClusterKeys) -> ClusterOwnership {
    var ownership = self
    ownership.keys = keys
    ownership.userKey = Blueprint.userKeyPart(keys.userPublicLine)
    return ownership
  }

  private func hasUserKey(of metadata: VMMetadata) -> Bool { metadata.parts[.userKey] == userKey }

  private func hasHostKey(of metadata: VMMetadata) -> Bool {
    keys.hosts[metadata.node].map {
      HostKey.line(of: $0.key.publicBytes) == metadata.parts[.hostKey]
    }
      ?? false
  }

  private var hasAnyKey: Bool { vmMetadata.contains { hasUserKey(of: $0) || hasHostKey(of: $0) } }

  /// The refusal of every command if the VMs are another cluster's.
  package var refusal: ForgeError? { refusal(comparingIDs: true) }

  /// `adopt` need not compare IDs: it erases nothing, and must log in to the nodes.
  package func refusal(comparingIDs: Bool) -> ForgeError? {
    // Another cluster may be on one of several hosts. A group of agents alone proves nothing:
    // `adopt` skips those that have left the file.
    let groups = Dictionary(grouping: vms.map(\.metadata)) { $0.parts[.userKey] }.values
      .filter { !$0.allSatisfy(\.mayRetire) }
    let foreign = ([vmMetadata] + groups).filter { !isOwn($0, comparingIDs: comparingIDs) }
    guard let first = foreign.joined().min(by: { $0.node < $1.node }) else { return nil }
    var observed: [String] = []
    var next: [Remedy] = [
      .renameCluster,
      .external(.changeArguments, "if it is yours, pass its file with -c, or its --state-dir"),
    ]
    let hasKeys = hasUserKey(of: first) || hasHostKey(of: first)
    if !hasKeys {
      observed.append("its SSH keys are not in the state directory \(keys.directory)")
    }
    if isInFile(first) {
      let id = first.clusterID.map { "the id \($0.shortened(to: 64).escaped)" } ?? "no id"
      observed.append("its VMs have \(id), unlike the cluster file")
      next.append(.run("adopt --identity FILE", to: "if its state directory is lost"))
    } else {
      observed.append(
        "its nodes are not in the cluster file, such as \(first.node) at \(first.address)")
      if hasKeys { next.append(.revert("if you changed the subnet or every name, revert that")) }
    }
    return ForgeError(
      .refused, "another cluster has this name on the hypervisor", on: spec.name,
      observed: observed.joined(separator: "\n"), next: next, disposition: .final,
      code: .otherCluster)
  }

  /// The file must share a node with the VMs, and have their keys or their ID.
  private func isOwn(_ vmMetadata: [VMMetadata], comparingIDs: Bool) -> Bool {
    let hasKey = vmMetadata.contains { hasUserKey(of: $0) || hasHostKey(of: $0) }
    let hasID = vmMetadata.contains { $0.clusterID == spec.id }
    guard vmMetadata.contains(where: isInFile) else {
      // All agents may have left the file of a cluster whose other nodes are no VMs, or are gone.
      return vmMetadata.isEmpty || hasKey && hasID && vmMetadata.allSatisfy(\.mayRetire)
    }
    return hasKey || hasID || !comparingIDs
  }

  private func isInFile(_ metadata: VMMetadata) -> Bool {
    spec.node(metadata.node)?.address == metadata.address
  }

  /// The error for the whole cluster if the state directory has none of its keys.
  package var missingKeys: ForgeError? {
    vmMetadata.isEmpty || hasAnyKey ? nil : keys.missingUserKey(on: spec.name)
  }

  /// Why nothing can be said of any node.
  package var obstacle: ForgeError? {
    refusal ?? missingKeys.flatMap { inaccessibleNodes.isEmpty ? nil : $0 }
  }

  /// The nodes whose VM cannot be opened with these keys, and why.
  ///
  /// Another user key alone does not count: `adopt` leaves the previous one authorized.
  package var inaccessibleNodes: [NodeName: ForgeError] {
    var errors: [NodeName: ForgeError] = [:]
    for (record, metadata) in vms where record.whyUnusable == nil {
      guard let host = keys.hosts[metadata.node], !metadata.pending.contains(.verification),
        !metadata.isCondemned || metadata.generation >= host.generation,
        !hasHostKey(of: metadata) || keys.missing[metadata.node] != nil
      else { continue }
      errors[metadata.node] = error(for: metadata)
    }
    return errors
  }

  /// Which key is missing for a VM that has other keys.
  func error(for metadata: VMMetadata) -> ForgeError {
    hasUserKey(of: metadata)
      ? keys.missingHostKey(of: metadata.node) : keys.missingUserKey(on: "\(metadata.node)")
  }
}
