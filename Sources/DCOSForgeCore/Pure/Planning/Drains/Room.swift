import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// The agents on which Marathon could launch a replacement, judged as its `ResourceMatcher.scala`
/// and `Constraints.scala` do. In doubt a replica fits, because the drain waits for it anyway.
struct Room {
  private typealias Agent = AgentsReport.Agent

  /// What the replacements that were placed take of an agent.
  private struct Taken {
    var amounts: [String: Double] = [:]
    var ports: Set<Int> = []
  }

  private typealias Spread = (allowed: [Int], counts: [[String?: Int]])

  /// Mesos counts in thousandths.
  private static let tolerance = 0.0005
  private static let shortages = [
    ("cpus", "CPUs"), ("mem", "memory"), ("disk", "disk space"), ("gpus", "GPUs"),
  ]

  private let agents: [Agent]
  private let indexes: [IPv4Address: Int]
  private let open: [Int]
  private let byHostname: [String: [Int]]
  private var spreads: [String: Spread] = [:]
  private var taken: [Int: Taken] = [:]
  /// The open agents that meet the constraints that need no other replica, by those constraints.
  private var candidates: [[Demand.Constraint]: [Int]] = [:]
  /// The first candidate that may still have room, so that none is tried twice for the same demand.
  private var cursors: [Demand: Int] = [:]

  init(_ report: AgentsReport, without closed: Set<IPv4Address>) {
    // The roomiest come first, so that a search usually ends at once.
    let agents = report.readable.sorted {
      $0.supply.amounts["*"]?["mem"] ?? 0 > $1.supply.amounts["*"]?["mem"] ?? 0
    }
    let addresses = agents.map { IPv4Address($0.hostname) }
    self.agents = agents
    indexes = Dictionary(
      agents.indices.compactMap { index in addresses[index].map { ($0, index) } }
    ) { agents[$1].isActive ? $1 : $0 }
    open = agents.indices.filter {
      agents[$0].isActive && addresses[$0].map(closed.contains) != true
    }
    byHostname = Dictionary(grouping: open) { agents[$0].customHostname ?? agents[$0].hostname }
  }

  /// Forgets the replacements that were placed.
  mutating func clear() { (taken, cursors) = ([:], [:]) }

  /// Places replacements of the `leaving` members, and returns why not, by the launch of each that
  /// has no place. Without `countsRoom`, only constraints count.
  mutating func place(_ leaving: [Workload.Member], of app: Workload, countsRoom: Bool)
    -> [String: String]
  {
    let demand = app.demand
    let mutual = demand.constraints.filter { !$0.isFixed }
    let (allowed, all) = spread(of: app, mutual)
    let left = Set(leaving.compactMap { $0.address.flatMap { indexes[$0] } })
    // The replicas that leave and those that are placed, as differences from `all`.
    var changes = counts(of: leaving, by: mutual).map { $0.mapValues(-) }

    var obstacles: [String: String] = [:]
    var placed = 0
    for member in leaving {
      func isAllowed(_ index: Int) -> Bool {
        !left.contains(index)
          && mutual.indices.allSatisfy { place in
            guard let value = mutual[place].value(on: agents[index]) else { return false }
            let count = all[place][value, default: 0] + changes[place][value, default: 0]
            let others = app.members.count - leaving.count + placed
            return mutual[place].allows(beside: count, of: others, wanted: app.wanted)
          }
      }
      func hasRoom(_ index: Int) -> Bool { !countsRoom || shortage(on: index, for: demand) == nil }
      let first = allowed[cursors[demand, default: 0]...].firstIndex(where: hasRoom)
      if !demand.isOnePerAgent { cursors[demand] = first ?? allowed.count }
      guard
        let index = allowed[(first ?? allowed.count)...].first(where: {
          isAllowed($0) && hasRoom($0)
        })
      else {
        obstacles[member.launch] =
          allowed.first(where: isAllowed).flatMap { shortage(on: $0, for: demand) }
          ?? Self.obstacle(demand.constraints)
        continue
      }
      taken[index, default: Taken()].amounts.merge(demand.amounts, uniquingKeysWith: +)
      taken[index]?.ports.formUnion(demand.ports)
      placed += 1
      for place in mutual.indices {
        changes[place][mutual[place].value(on: agents[index]), default: 0] += 1
      }
    }
    return obstacles
  }

  /// Returns the agents that may take one of the app's replicas, and how its replicas are spread.
  private mutating func spread(of app: Workload, _ mutual: [Demand.Constraint]) -> Spread {
    if let known = spreads[app.id] { return known }
    var allowed = candidates(for: app.demand.constraints.filter(\.isFixed))
    if app.demand.isOnePerAgent {
      let hosts = Set(hosts(of: app.members))
      // Skipping a few agents in each search costs less than a list without them.
      if hosts.count * 2 > allowed.count { allowed.removeAll(where: hosts.contains) }
    }
    let spread = (allowed, counts(of: app.members, by: mutual))
    spreads[app.id] = spread
    return spread
  }

  /// Marathon does not count the replicas of an old version.
  private func hosts(of members: [Workload.Member]) -> [Int] {
    members.filter { $0.condition != .ended && $0.oldVersion == nil }
      .compactMap { $0.address.flatMap { indexes[$0] } }
  }

  private func counts(of members: [Workload.Member], by constraints: [Demand.Constraint])
    -> [[String?: Int]]
  {
    constraints.map { constraint in
      Dictionary(
        hosts(of: members).map { (constraint.value(on: agents[$0]), 1) }, uniquingKeysWith: +)
    }
  }

  private mutating func candidates(for fixed: [Demand.Constraint]) -> [Int] {
    if let known = candidates[fixed] { return known }
    var allowed = open
    if let names = fixed.lazy.compactMap(\.hostnames).first {
      allowed = names.flatMap { byHostname[$0] ?? [] }.sorted()
    }
    for constraint in fixed {
      let allows = constraint.matcher
      allowed = allowed.filter { allows(constraint.value(on: agents[$0])) }
    }
    candidates[fixed] = allowed
    return allowed
  }

  private static func obstacle(_ constraints: [Demand.Constraint]) -> String {
    guard !constraints.isEmpty else { return "no other agent takes tasks" }
    let text = constraints.map(\.description).joined(separator: ", ").shortened(to: 120).escaped
    return "no other agent meets its constraint\(constraints.count > 1 ? "s" : "") (\(text))"
  }

  private func shortage(on index: Int, for demand: Demand) -> String? {
    let supply = agents[index].supply
    for (name, word) in Self.shortages {
      guard let amount = demand.amounts[name], amount > 0 else { continue }
      let free = demand.roles.reduce(0) { $0 + (supply.amounts[$1]?[name] ?? 0) }
      if free - (taken[index]?.amounts[name] ?? 0) - amount < -Self.tolerance {
        return "no other agent has enough \(word) for it"
      }
    }
    return demand.ports.first { port in
      taken[index]?.ports.contains(port) == true || supply.usedPorts.contains { $0.contains(port) }
    }.map { "no other agent has its port \($0) free" }
  }
}

extension Demand.Constraint {
  /// Whether it holds or fails for an agent wherever the other replicas run.
  fileprivate var isFixed: Bool {
    ["LIKE", "UNLIKE", "IS"].contains(operation) || operation == "CLUSTER" && !value.isEmpty
  }

  fileprivate func value(on agent: AgentsReport.Agent) -> String? {
    if isOnHostname { return agent.customHostname ?? agent.hostname }
    if let place = agent.faultDomain[field] { return place }
    return agent.attributes.first { $0.hasPrefix(field + ":") }
      .map { String($0.dropFirst(field.count + 1)) }
  }

  /// The host names that it allows, if it spells them out.
  fileprivate var hostnames: [String]? {
    guard isOnHostname, operation != "UNLIKE", value.isAlphanumeric(or: ".-|") else { return nil }
    return value.split(separator: "|").map(String.init)
  }

  /// The test of an agent's value, for a constraint that ``isFixed``.
  fileprivate var matcher: (String?) -> Bool {
    guard operation.hasSuffix("LIKE") else {
      return { $0 == value || $0.flatMap(Double.init).map { $0 == Double(value) } == true }
    }
    guard let pattern = try? Regex(value) else { return { _ in true } }
    return { ($0?.wholeMatch(of: pattern) != nil) == (operation == "LIKE") }
  }

  /// `count` of the app's `others` are on agents with the same value.
  fileprivate func allows(beside count: Int, of others: Int, wanted: Int) -> Bool {
    switch (operation, Int(value)) {
    case ("UNIQUE", _): count == 0
    case ("MAX_PER", let most?): count < most
    case ("CLUSTER", _): others == 0 || count > 0
    // Marathon's releases differ in how they spread the remainder.
    case ("GROUP_BY", let groups?) where groups > 0: count <= (wanted - 1) / groups
    default: true
    }
  }
}
