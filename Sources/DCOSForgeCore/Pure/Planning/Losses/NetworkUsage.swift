package import ForgeModel

/// An index that detects two domains that claim the same node, MAC address or IP address. The
/// planner and the check during a run share it, so that both apply the same rule.
package struct NetworkUsage: Sendable {
  private let identity: ClusterIdentity
  private var domainsByNode: [NodeName: [DomainRecord]] = [:]
  /// The domains on the cluster's network, by MAC address.
  private var domainsByMAC: [String: [DomainRecord]] = [:]
  private var domainsByAddress: [IPv4Address: [DomainRecord]] = [:]

  package init(_ identity: ClusterIdentity, domains: [DomainRecord]) {
    self.identity = identity
    let spec = identity.spec
    let bridges = Dictionary(spec.hypervisors.map { ($0.name, $0.bridge ?? spec.network.name) }) {
      first, _ in first
    }
    for domain in domains {
      if let metadata = domain.metadata { domainsByNode[metadata.node, default: []].append(domain) }
      let network = bridges[domain.hypervisor, default: spec.network.name]
      for interface in domain.interfaces where interface.sources.contains(network) {
        domainsByMAC[interface.mac, default: []].append(domain)
        if let metadata = domain.metadata {
          domainsByAddress[metadata.address, default: []].append(domain)
        }
      }
    }
  }

  /// Returns a refusal if the node has more than one VM, as can happen after a migration. No
  /// command could tell which of those VMs is the node.
  package func duplicateRefusal(_ node: NodeName) -> ForgeError? {
    guard let claimingDomains = domainsByNode[node], claimingDomains.count > 1 else { return nil }
    let own = identity.owned(among: claimingDomains).map(\.record)
    guard own.count > 1 else { return nil }
    return ForgeError(
      .refused, "has more than one VM", on: node.description,
      observed: own.map { "\($0.location) is \($0.state.rawValue)" }.joined(separator: "\n"),
      next: own.map {
        .external(
          .undefineDomain,
          "if \($0.location) is not needed, shut it down and undefine it, which keeps its disks "
            + "but deletes its saved memory and the records of its snapshots",
          command: .virsh(
            ["undefine", $0.name, "--managed-save", "--snapshots-metadata"],
            uri: identity.spec.uri(of: $0.hypervisor)))
      },
      note: own.allSatisfy(\.state.isOn) ? "if a migration is running, wait for it to end" : "",
      disposition: .final)
  }

  package func refusal(starting vm: DomainRecord) -> ForgeError? {
    guard let metadata = vm.metadata else { return nil }
    return refusal(
      running: metadata.node, at: metadata.address, mac: vm.interfaces.first?.mac ?? "")
  }

  /// Returns a refusal if the node has several VMs, or another domain has its MAC or IP address. A
  /// domain that is off counts only if the node has no VM yet (`isNew`).
  package func refusal(
    running node: NodeName, at address: IPv4Address, mac: String, isNew: Bool = false
  ) -> ForgeError? {
    if let refusal = duplicateRefusal(node) { return refusal }
    let conflictingDomain =
      (domainsByMAC[mac, default: []] + domainsByAddress[address, default: []]).first { domain in
        // A stopped clone is not a conflict, because virt-clone copies the ownership metadata but
        // changes the MAC address.
        let isIdleClone = domain.metadata?.cluster == identity.spec.name && !domain.state.isOn
        return (domain.state.isOn || isNew) && !isIdleClone
          && identity.owned(among: [domain]).first?.metadata.node != node
      }
    guard let conflictingDomain else { return nil }
    let cluster = conflictingDomain.metadata.flatMap {
      $0.cluster == identity.spec.name ? nil : $0.cluster
    }
    let claim =
      conflictingDomain.interfaces.contains { $0.mac == mac } ? "MAC \(mac)" : "address \(address)"
    return ForgeError(
      .refused, "\(claim) is in use by another domain on the network", on: node.description,
      observed: "\(conflictingDomain.location) is \(conflictingDomain.state.rawValue)"
        + (cluster.map { ", in cluster \($0)" } ?? ""),
      next: cluster.map {
        [
          .revert("a cluster cannot be renamed: set `cluster: \($0)` again"),
          .edit("give a second cluster other addresses"),
        ]
      } ?? [
        isNew
          ? .external(.undefineDomain, "give that domain another MAC or network, or undefine it")
          : .external(.stopDomain, "shut that domain down, or move it to another network")
      ],
      disposition: .final)
  }
}
