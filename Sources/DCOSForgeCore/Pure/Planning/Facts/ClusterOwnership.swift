package import ForgeModel
import ForgeSupport

/// A check that the VMs with the cluster's name belong to this cluster file and state directory. A
/// name is not enough, because any user of the hypervisor can write it into a cluster file.
package struct ClusterOwnership: Sendable {
  private let spec: ClusterSpec
  private var keys: ClusterKeys
  package let vms: [VM]
  /// The VMs' metadata or, if no VM exists, the copies stored with the kept disks.
  private let vmMetadata: [VMMetadata]

  package init(
    _ spec: ClusterSpec, keys: ClusterKeys, domains: [DomainRecord], keptDisks: [KeptDisk] = []
  ) {
    self.spec = spec
    self.keys = keys
    vms = ClusterIdentity(spec).owned(among: domains)
    vmMetadata = vms.isEmpty ? keptDisks.compactMap(\.metadata) : vms.map(\.metadata)
  }

  package func with(_ keys: ClusterKeys) -> ClusterOwnership {
    var ownership = self
    ownership.keys = keys
    return ownership
  }

  private func hasUserKey(of metadata: VMMetadata) -> Bool { keys.hasUserKey(of: metadata) }

  private func hasHostKey(of metadata: VMMetadata) -> Bool { keys.hasHostKey(of: metadata) }

  private var hasAnyKey: Bool { vmMetadata.contains { hasUserKey(of: $0) || hasHostKey(of: $0) } }

  package var refusal: ForgeError? { refusal(comparingIDs: true) }

  /// Returns a refusal if the VMs belong to another cluster. `adopt` need not compare cluster IDs,
  /// because it erases nothing and has to log in to the nodes anyway.
  package func refusal(comparingIDs: Bool) -> ForgeError? {
    // VMs are also checked in groups by user key, because another cluster of the same name may be
    // on just one of several hypervisors. A group that consists only of agents is ignored, because
    // `adopt` does not update the key of agents that have left the cluster file.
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

  private func isOwn(_ vmMetadata: [VMMetadata], comparingIDs: Bool) -> Bool {
    let hasKey = vmMetadata.contains { hasUserKey(of: $0) || hasHostKey(of: $0) }
    let isClaimed = spec.id == substituteID
    let hasID = vmMetadata.contains { $0.clusterID == spec.id || $0.clusterID == nil && isClaimed }
    guard vmMetadata.contains(where: isInFile) else {
      // No VM matches the cluster file. That is legitimate if all agents were removed from it, and
      // the other nodes have no VM or were not created by dcosforge.
      return vmMetadata.isEmpty || hasKey && hasID && vmMetadata.allSatisfy(\.mayRetire)
    }
    return hasKey || hasID || !comparingIDs
  }

  private func isInFile(_ metadata: VMMetadata) -> Bool {
    spec.node(metadata.node)?.address == metadata.address
  }

  package var missingKeys: ForgeError? {
    vmMetadata.isEmpty || hasAnyKey ? nil : missingUserKey(on: spec.name)
  }

  /// The `id` that identifies VMs which record none, for an owner who has lost every key.
  var substituteID: String {
    let userKey = vmMetadata.compactMap { $0.parts[.userKey] }.min() ?? ""
    return "key-" + Blueprint.short(Blueprint.digest([userKey]))
  }

  /// A refusal if only names and addresses match, which two users of the defaults have in common.
  package var unidentifiedRefusal: ForgeError? {
    guard spec.id == nil, var error = missingKeys?.asRefusal else { return nil }
    error.next.append(.edit("if the cluster is yours, put `id: \(substituteID)` into its file"))
    return error
  }

  /// An error if no node can be inspected, because the VMs are foreign or all keys are missing.
  package var obstacle: ForgeError? {
    refusal ?? missingKeys.flatMap { inaccessibleNodes.isEmpty ? nil : $0 }
  }

  /// The error for each node that these keys cannot log in to. A different user key alone is not an
  /// error, because `adopt` up to 0.5.0 did not record the previous key.
  package var inaccessibleNodes: [NodeName: ForgeError] {
    var errors: [NodeName: ForgeError] = [:]
    for (record, metadata) in vms where record.disposableDiskReason == nil {
      guard let host = keys.hosts[metadata.node], !metadata.has(.verification),
        !metadata.isPendingReplacement || metadata.generation >= host.generation,
        !hasHostKey(of: metadata) || keys.missing[metadata.node] != nil
      else { continue }
      errors[metadata.node] = error(for: metadata)
    }
    return errors
  }

  func error(for metadata: VMMetadata) -> ForgeError {
    hasUserKey(of: metadata)
      ? keys.missingHostKey(of: metadata.node) : missingUserKey(on: "\(metadata.node)")
  }

  private func missingUserKey(on subject: String) -> ForgeError {
    var error = keys.missingUserKey(on: subject)
    let revoked = Set(vmMetadata.flatMap(\.revokedKeys))
    guard AuthorizedKey(keys.userPublicLine)?.isRevoked(by: revoked) == true else { return error }
    error.observed = "another operator has revoked its key, or rotated the cluster's keys"
    error.next = Array(error.next.suffix(1))
    return error
  }
}
