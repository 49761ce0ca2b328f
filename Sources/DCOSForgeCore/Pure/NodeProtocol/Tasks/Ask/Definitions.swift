package import ForgeModel
import ForgeSupport
import FoundationEssentials

/// The app, pod, group and job definitions stored in Marathon and Metronome.
package struct Definitions: Hashable, QueryReport {
  package static let query = ClusterQuery.definitions

  /// The maximum size of all definitions. It allows for 10,000 apps of 6 kB, which is three times
  /// the size of Marathon's largest example app.
  static let byteLimit = 64_000_000

  /// The definitions, sorted by kind and then by ID.
  package private(set) var all: [Definition] = []
  package private(set) var failures: [Definition.Kind: String] = [:]

  /// Parses the bodies of GET `/v2/apps`, `/v2/pods`, `/v2/groups` and `/v1/jobs?embed=schedules`.
  package init(apps: [UInt8]?, pods: [UInt8]?, groups: [UInt8]?, jobs: [UInt8]?) {
    let bodies: [(Definition.Kind, [UInt8]?)] = [
      (.app, apps), (.pod, pods), (.group, groups), (.job, jobs),
    ]
    for (kind, body) in bodies {
      if let body, let list = Self.list(kind, in: body) {
        all += list
      } else {
        // The message never quotes the body, which may contain secrets.
        failures[kind] = body == nil ? "no response" : "the response is not a valid list"
      }
    }
  }

  package init(_ report: NodeReport, from address: IPv4Address, on node: NodeName)
    throws(ForgeError)
  {
    let apps = try report.answer(to: .apps)
    let pods = try report.answer(to: .pods)
    let groups = try report.answer(to: .groups)
    let jobs = try report.answer(to: .jobs)
    self.init(
      apps: Self.body(of: apps), pods: Self.body(of: pods), groups: Self.body(of: groups),
      jobs: Self.body(of: jobs))
    let readings: [Definition.Kind: HTTPResult] = [
      .app: apps, .pod: pods, .group: groups, .job: jobs,
    ]
    for (kind, reading) in readings where !reading.isGood {
      failures[kind] = reading.observation.trimmed
    }
    guard failures.count < readings.count else {
      throw ForgeError.queryFailure(
        from: "Marathon and Metronome", on: node,
        Set(failures.values).sorted().joined(separator: "; "))
    }
  }

  /// Returns sorted lines on how restoring the backup would change the apps, pods and jobs.
  package func differences(from backup: Definitions) -> [String] {
    var lines: [String] = []
    for kind in Definition.Kind.allCases where kind != .group {
      guard failures[kind] == nil, backup.failures[kind] == nil else {
        let side = failures[kind] == nil ? "backup" : "cluster"
        lines.append("\(kind.plural): cannot be compared: no list from the \(side)")
        continue
      }
      let live = contents(of: kind)
      let saved = backup.contents(of: kind)
      for id in Set(live.keys).union(saved.keys) where live[id] != saved[id] {
        let changeIfSaved = live[id] == nil ? "restored" : "reverted"
        let change = saved[id] == nil ? "removed" : changeIfSaved
        lines.append("\(kind.rawValue) \(id.printable): \(change)")
      }
    }
    return lines.sorted()
  }

  private func contents(of kind: Definition.Kind) -> [String: JSONValue] {
    var contents: [String: JSONValue] = [:]
    for one in all where one.kind == kind { contents[one.id] = one.content }
    return contents
  }

  private static func body(of reading: HTTPResult) -> [UInt8]? {
    guard reading.isGood, let data = Data(base64Encoded: reading.text) else { return nil }
    return [UInt8](data)
  }

  /// Parses a body, or returns nil unless all IDs are unique, so that nothing is silently dropped.
  private static func list(_ kind: Definition.Kind, in body: [UInt8]) -> [Definition]? {
    guard let root = ReportText.decodeLarge(JSONValue.self, from: body) else { return nil }
    let items: [JSONValue]? =
      switch kind {
      case .app: root["apps"]?.items
      case .pod, .job: root.items
      // The root group is left out because it always exists and cannot be added.
      case .group: root["id"] == nil ? nil : subgroups(of: root)
      }
    guard let items else { return nil }
    let list = items.compactMap { Definition(kind, response: $0) }
    guard Set(list.map(\.id)).count == items.count else { return nil }
    return list.filter { !$0.isTrial }.sorted { $0.id < $1.id }
  }

  private static func subgroups(of group: JSONValue) -> [JSONValue] {
    let children: [JSONValue] = group["groups"]?.items ?? []
    return children + children.flatMap { subgroups(of: $0) }
  }
}
