import ForgeLibvirtXML
package import ForgeModel

extension LibvirtHypervisor {
  /// Ends a chain of backing files that is a cycle.
  private static var longestChain: Int { 64 }

  package func diskUsers() async throws(ForgeError) -> [DiskUser] {
    try await perform("list the domains' disks", on: uri) { connection in
      let domains = try connection.domains { (domain) throws(LibvirtFault) in
        let documents = [try domain.xml(), try domain.xml(live: true)]
        return (domain.name, try domain.uuid(), Set(documents.flatMap(DomainXML.diskSources)))
      }
      // Only a running guest's XML lists its backing files; the pools know those of the others.
      var backings: [String: String?] = [:]
      var users: [DiskUser] = []
      for (name, uuid, sources) in domains {
        var paths: Set<String> = []
        for source in sources {
          var next = Self.path(of: source, connection)
          for _ in 0..<Self.longestChain {
            guard let path = next, paths.insert(path).inserted else { break }
            next = backings[path] ?? Self.backing(of: path, connection)
            backings[path] = .some(next)
          }
        }
        users.append(DiskUser(name: name, uuid: uuid, paths: paths))
      }
      return users.sorted { $0.name < $1.name }
    }
  }

  private static func path(
    of source: DomainXML.DiskSource, _ connection: borrowing ConnectHandle
  ) -> String? {
    switch source {
    case .path(let path): return path
    case .volume(let name, let pool):
      let xml = try? connection.pool(name: pool)?.xml()
      return "\(xml.flatMap(PoolXML.path(in:)) ?? pool)/\(name)"
    }
  }

  /// Nil also for a file outside of the running pools, which libvirt cannot read for us.
  private static func backing(of path: String, _ connection: borrowing ConnectHandle) -> String? {
    guard let slash = path.lastIndex(of: "/"), slash != path.startIndex else { return nil }
    do throws(LibvirtFault) {
      guard let pool = try connection.pool(path: String(path[..<slash])) else { return nil }
      guard let xml = try pool.volume(path.fileName)?.xml() else { return nil }
      return VolumeXML.backingPath(in: xml)
    } catch {
      return nil
    }
  }
}
