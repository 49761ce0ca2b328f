import ForgeKeys
package import ForgeModel
internal import FoundationEssentials

/// These methods distinguish clusters that have the same name on different hypervisors. Such
/// clusters share a state directory. Each has its own node generations (the counters that a wipe
/// increments), so that a wipe of one cluster does not affect the other.
extension StateDirectory {
  /// Records one hypervisor on which dcosforge has changed a cluster that uses this state
  /// directory.
  private struct Entry {
    /// This number, starting at 1, distinguishes the cluster from others with the same name.
    var cluster: Int
    var uri: String
    /// Identifies the hypervisor independently of the URI that is used to reach it.
    var host: String
  }

  private var hypervisorsPath: String { path + "/hypervisors" }

  private func entries() throws(ForgeError) -> [Entry] {
    let text = String(decoding: try PrivateFile.read(hypervisorsPath) ?? [], as: UTF8.self)
    return text.split(separator: "\n").compactMap { line in
      let fields = line.split(separator: "\t").map(String.init)
      guard fields.count == 3, let cluster = Int(fields[0]), (1...9999).contains(cluster) else {
        return nil
      }
      return Entry(cluster: cluster, uri: fields[1], host: fields[2])
    }
  }

  /// Returns this state directory, set to the one of several same-named clusters that runs on the
  /// hypervisors of `spec`. If the directory lists none of those hypervisors, the first cluster
  /// with this name is selected.
  package func selecting(_ spec: ClusterSpec) throws(ForgeError) -> StateDirectory {
    var directory = self
    let uris = spec.hypervisors.map(\.uri)
    directory.cluster = try entries().first { uris.contains($0.uri) }?.cluster ?? 1
    return directory
  }

  /// Returns the cluster's hypervisor URIs that the state directory does not list yet.
  package func unrecorded(of spec: ClusterSpec) throws(ForgeError) -> [String] {
    let known = Set(try entries().map(\.uri))
    return spec.hypervisors.map(\.uri).filter { !known.contains($0) }
  }

  /// Adds the cluster's new hypervisors to the list in the state directory. `hostNames` maps each
  /// URI to its hypervisor's host name. A cluster that shares no hypervisor with a listed cluster
  /// of the same name gets a copy of the first such cluster's node generations (wipe counters),
  /// because it has been using those so far.
  package func record(_ hostNames: [String: String], of spec: ClusterSpec) throws(ForgeError) {
    guard !hostNames.isEmpty else { return }
    let old = try entries()
    let hosts = hostNames.sorted { $0.key < $1.key }.map { uri, name in
      let path = uri.prefix { $0 != "?" }.split(separator: "://").last?.drop { $0 != "/" } ?? ""
      return (uri: uri, host: name.filter { !$0.isWhitespace } + path)
    }
    let same =
      old.first { entry in spec.hypervisors.contains { $0.uri == entry.uri } }
      ?? old.first { entry in hosts.contains { $0.host == entry.host } }
    var own = self
    own.cluster = same?.cluster ?? (old.map(\.cluster).max() ?? 0) + 1
    try own.make()
    if same == nil, own.cluster > 1 {
      let names = (try? FileManager.default.contentsOfDirectory(atPath: path + "/hosts")) ?? []
      for name in names where name.hasSuffix(".generation") {
        try PrivateFile.write(
          try PrivateFile.read("\(path)/hosts/\(name)") ?? [], to: "\(own.generationsPath)/\(name)")
      }
    }
    let all = old + hosts.map { Entry(cluster: own.cluster, uri: $0.uri, host: $0.host) }
    let text = all.map { "\($0.cluster)\t\($0.uri)\t\($0.host)\n" }.joined()
    try PrivateFile.write(text.utf8, to: hypervisorsPath)
  }
}
