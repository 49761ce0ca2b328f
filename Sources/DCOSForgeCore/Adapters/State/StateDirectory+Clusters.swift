import ForgeKeys
package import ForgeModel
internal import FoundationEssentials

/// Clusters of one name on different hypervisors share a state directory, but no wipe: each has
/// generations of its own.
extension StateDirectory {
  /// A hypervisor on which a cluster of this name was changed.
  private struct Entry {
    /// Counted from 1.
    var cluster: Int
    var uri: String
    /// What is the same under every URI of that hypervisor.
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

  /// The directory for the cluster on these hypervisors; for the first cluster if none is recorded.
  package func selecting(_ spec: ClusterSpec) throws(ForgeError) -> StateDirectory {
    var directory = self
    let uris = spec.hypervisors.map(\.uri)
    directory.cluster = try entries().first { uris.contains($0.uri) }?.cluster ?? 1
    return directory
  }

  /// The URIs of the cluster that are not recorded yet.
  package func unrecorded(of spec: ClusterSpec) throws(ForgeError) -> [String] {
    let known = Set(try entries().map(\.uri))
    return spec.hypervisors.map(\.uri).filter { !known.contains($0) }
  }

  /// Records the cluster's new URIs, given the name of each one's host.
  ///
  /// A cluster that shares no hypervisor with a recorded one starts with a copy of the first one's
  /// generations, which it has used so far.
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
