import ForgeKeys
package import ForgeModel
internal import FoundationEssentials

/// Support for clusters of the same name on different hypervisors. They share a state directory,
/// but each has its own generations, so that a wipe of one does not affect the other.
extension StateDirectory {
  /// A hypervisor on which dcosforge has changed a cluster that uses this state directory.
  private struct Entry {
    /// The cluster's number among those of the same name, starting at 1.
    var cluster: Int
    var uri: String
    /// The hypervisor's identity, independent of the URI that reaches it.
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

  /// Returns a copy whose `cluster` is the number recorded for `spec`'s hypervisors, or else 1.
  package func selecting(_ spec: ClusterSpec) throws(ForgeError) -> StateDirectory {
    var directory = self
    let uris = spec.hypervisors.map(\.uri)
    directory.cluster = try entries().first { uris.contains($0.uri) }?.cluster ?? 1
    return directory
  }

  package func unrecorded(of spec: ClusterSpec) throws(ForgeError) -> [String] {
    let known = Set(try entries().map(\.uri))
    return spec.hypervisors.map(\.uri).filter { !known.contains($0) }
  }

  /// Records new hypervisors, given as host names by URI. A cluster that shares no hypervisor with
  /// a recorded cluster gets a copy of cluster 1's generations, which it has used so far.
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
