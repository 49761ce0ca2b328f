package import ForgeModel

/// The repository's example `genconf/` directory, embedded in the executable.
package enum ShippedGenconf {
  package struct File: Sendable {
    package var name: String
    package var bytes: [UInt8]
    package var isExecutable = false
  }

  package static let files = [
    File(name: "cluster.yaml", bytes: PackageResources.cluster_yaml),
    File(name: "ip-detect", bytes: PackageResources.ip_detect, isExecutable: true),
  ]
}

/// The files that `init` writes, which refer to the cluster file instead of repeating its values.
extension ShippedGenconf {
  static let derivedNote =
    "# bootstrap_url, cluster_name and the masters come from the cluster file"
  /// The placeholder for the cluster file's resolvers. The key cannot be omitted, because DC/OS
  /// would then default to Google's servers.
  private static let resolvers = "${network.resolvers}"
  /// The placeholder for the first master's address in `ip-detect`. If the script runs unexpanded,
  /// it falls back to an address that no real network uses (RFC 5737), and so to the default route.
  private static let peer = "${FIRST_MASTER:-192.0.2.1}"
  private static let peerNote = (
    starter: "dcosforge fills in that master's address from the cluster file.",
    shipped: "Change `peer` together with master_list in cluster.yaml."
  )

  package static var starter: [File] {
    var files = files
    var config = String(decoding: files[0].bytes, as: UTF8.self)
    config.replace(/\sAddresses must agree.*/, with: "\n\(derivedNote).")
    config.replace(
      /(?s)# Where nodes fetch.*\nresolvers:\n  - \S+/,
      with: """
        # Name servers for everything outside the cluster. This value stands for those of the
        # cluster file, by default its gateway; or write a list of at most three.
        resolvers: \(resolvers)
        """)
    let detect = String(decoding: files[1].bytes, as: UTF8.self)
      .replacing(peerNote.shipped, with: peerNote.starter)
      .replacing(/\npeer=\S+/, with: "\npeer=\(peer)")
    files[0].bytes = Array(config.utf8)
    files[1].bytes = Array(detect.utf8)
    return files
  }

  /// Returns whether the file still has a placeholder or comment that `init` wrote.
  package static func followsClusterFile(_ bytes: [UInt8]) -> Bool {
    [derivedNote, resolvers, peer].contains { bytes.contains($0.utf8) }
  }

  /// Replaces the placeholder for the resolvers, without changing any line numbers.
  package static func expanding(config: [UInt8], for cluster: ClusterSpec) -> [UInt8] {
    let servers = cluster.network.guestResolvers.map(\.description).joined(separator: ", ")
    return config.replacing(Array(resolvers.utf8), with: "[\(servers)]".utf8)
  }

  /// Replaces the placeholder in `ip-detect` with the first master's address. The result is byte
  /// for byte what dcosforge up to 0.2.0 wrote, because nodes record the script's digest, and any
  /// difference would count as a change.
  package static func expanding(ipDetect: [UInt8], for cluster: ClusterSpec) -> [UInt8] {
    guard let master = cluster.nodes(.master).first else { return ipDetect }
    return ipDetect.replacing(Array(peer.utf8), with: master.address.description.utf8)
      .replacing(Array(peerNote.starter.utf8), with: peerNote.shipped.utf8)
  }
}
