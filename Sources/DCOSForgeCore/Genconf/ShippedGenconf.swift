package import ForgeModel

/// The repository's `genconf/`, as the executable holds it.
package enum ShippedGenconf {
  /// A file of the folder.
  package struct File: Sendable {
    /// Its name in the folder.
    package var name: String
    /// What it holds.
    package var bytes: [UInt8]
    /// Whether it is a program.
    package var isExecutable = false
  }

  /// All files, with a cluster's name and addresses; for nil, those of the built-in cluster.
  package static func files(for cluster: ClusterSpec? = nil) -> [File] {
    var config = String(decoding: PackageResources.cluster_yaml, as: UTF8.self)
    var detect = String(decoding: PackageResources.ip_detect, as: UTF8.self)
    if let cluster, let first = cluster.nodes(.master).first {
      let network = cluster.network
      let resolvers = network.resolvers.isEmpty ? [network.gateway] : network.resolvers
      for (key, addresses) in [
        ("master_list", cluster.nodes(.master).map(\.address)), ("resolvers", resolvers),
      ] {
        config.replace(/\n(\w+):(?:\n  - \S+)+/) { match in
          match.1 == key ? "\n\(key):" + addresses.map { "\n  - \($0)" }.joined() : String(match.0)
        }
      }
      config.replace(/\nbootstrap_url: \S+/, with: "\nbootstrap_url: \(cluster.bootstrapURL)")
      config.replace(/\ncluster_name: \S+/, with: "\ncluster_name: \(cluster.name)")
      detect.replace(/\npeer=\S+/, with: "\npeer=\(first.address)")
    }
    return [
      File(name: "cluster.yaml", bytes: Array(config.utf8)),
      File(name: "ip-detect", bytes: Array(detect.utf8), isExecutable: true),
    ]
  }
}
