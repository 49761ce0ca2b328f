@testable import ForgeEngine
@testable import ForgeFiles
@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeRehearsal
@testable import ForgeWorkflows
@testable import ForgeWorld

/// The moves of a ``Team``. Each is left out if it is impossible at present.
extension RandomOperator {
  private var agents: [NodeSpec] { driver.rehearsal.spec.nodes.filter(\.role.isAgent) }

  mutating func make(_ move: Team.Move) throws {
    guard let team else { return }
    note("\(move)")
    switch move {
    case .join(let person):
      try make(.grant(.key(person)))
      try adopt(as: person)
    case .takeOver(let person):
      guard access.listed.contains(person), person != team.current else { return }
      try adopt(as: person)
      try change { $0.current = person }
    case .rotate(let change): try rotate(killedAtChange: change)
    case .wipeAgent:
      try change { $0.snapshot = nil }
      try startNodes(of: wanted.spec.nodes(.master))
      try require("wipe \(agents[0].name) --rejoin")
    case .retireAgent:
      guard team.listedOnKeptDisk == nil else { return }
      try startNodes(of: wanted.spec.nodes)
      try change { [listed = access.listed] in ($0.listedOnKeptDisk, $0.snapshot) = (listed, nil) }
      try make(.incident(Incident(kind: .missingLine, node: agents[1])))
      try require("up")
    case .returnAgent:
      guard try takeOver(asOneOf: team.listedOnKeptDisk ?? []) else { return }
      try change { ($0.listedOnKeptDisk, $0.snapshot) = (nil, nil) }
      try make(.mend)
      try requireWithIdentity("up")
    case .snapshot:
      let name = "s\(log.count)"
      try require("snapshot create \(name)")
      try change { [listed = access.listed] in $0.snapshot = (name, listed) }
    case .restore:
      guard let (name, then) = team.snapshot, try takeOver(asOneOf: then) else { return }
      try requireWithIdentity("snapshot restore \(name)")
    }
  }

  private mutating func change(_ body: (inout Team) throws -> Void) throws {
    guard var changed = team else { return }
    try body(&changed)
    try changed.reloadKeys(for: wanted.spec, in: cluster.state)
    team = changed
  }

  /// Runs a command that must succeed, and judges the nodes that it has reached.
  mutating func require(_ line: String) throws {
    guard try run(line) != nil else { return try judgeTeam() }
    throw driver.simulationRun.commandRuns.last?.error as (any Error)?
      ?? Violation("a command of the team fails", line)
  }

  private mutating func requireWithIdentity(_ line: String) throws {
    try change { $0.identity = $0.passesIdentity ? $0.current.key : nil }
    if try run(line) != nil, let error = driver.simulationRun.commandRuns.last?.error {
      throw error
    }
    try change { $0.identity = nil }
    // As the plan advises for a kept disk whose host key the state directory lacks.
    if let person = team?.current { try adopt(as: person) }
  }

  private func judgeTeam() throws {
    let nodes = wanted.spec.nodes.compactMap { cluster.state.node($0.name) }
    try team?.judge(nodes.filter { $0.isUp && !access.behind.contains($0.disk) }, of: wanted.spec)
  }

  /// Starts those of the nodes that are off, or that have returned by themselves.
  private mutating func startNodes(of nodes: [NodeSpec]) throws {
    let due = nodes.filter {
      cluster.state.node($0.name).map { !$0.isUp || access.behind.contains($0.disk) } != false
    }
    guard !due.isEmpty else { return }
    try require("start " + due.map(\.name.description).joined(separator: " "))
  }

  /// Continues as someone whose key an old disk accepts, if any of them is still listed.
  private mutating func takeOver(asOneOf people: Set<Person>) throws -> Bool {
    let candidates = [team?.current].compactMap(\.self) + Person.allCases
    guard let person = candidates.first(where: people.intersection(access.listed).contains) else {
      return false
    }
    try make(Team.Move.takeOver(person))
    return true
  }

  private mutating func adopt(as person: Person) throws {
    try startNodes(of: wanted.spec.nodes)
    guard let team else { return }
    let (spec, directory) = (wanted.spec, try team.directory(of: person))
    let before = try team.userKeys(of: person)
    try runUnjudged("adopt as \(person)", nil) { [cluster] context, delegate in
      var context = context
      context.shell = cluster.shell(identity: person.key)
      let adopt = Adopt(spec, stateDirectory: directory, context: context, identity: person.key)
      return try await adopt.run(try await adopt.prepare(), delegate: delegate)
    }
    try change {
      if try $0.userKeys(of: person) != before { $0.adopters.insert(person) }
      $0.members.insert(person)
    }
    try judgeTeam()
  }

  private mutating func rotate(killedAtChange number: Int?) throws {
    try startNodes(of: wanted.spec.nodes.filter { cluster.state.node($0.name)?.isUp == true })
    guard let team else { return }
    let (spec, directory) = (wanted.spec, try team.directory())
    let userKeys = try Person.allCases.flatMap(team.userKeys)
    let unfinished = team.keys.hosts.values.compactMap(\.next?.publicBytes)
    let hostKeys = spec.nodes.compactMap { cluster.state.node($0.name) }.filter(\.isUp)
      .map(\.hostKey).filter { !unfinished.contains($0) }
    let shells = try team.shells(for: spec, on: cluster)
    try runUnjudged("keys rotate", number.map { .killAtChange($0) }) { context, delegate in
      try await KeyRotation(spec, stateDirectory: directory, context: context, makeShell: shells)
        .run(delegate: delegate)
    }
    try change { [isDone = driver.simulationRun.commandRuns.last?.succeeded == true] in
      $0.members = [$0.current]
      guard isDone else { return }
      $0.revokedUserKeys.formUnion(userKeys)
      $0.replacedHostKeys.formUnion(hostKeys)
    }
    try judgeTeam()
  }

  /// Runs a command that changes only keys, and that must succeed unless it is killed.
  private mutating func runUnjudged(
    _ line: String, _ interruption: Scenario.Interruption?,
    _ body: @escaping @Sendable (ForgeContext, SimulatedOperator) async throws -> RunReport
  ) throws {
    try wait()
    let last = try execute(line, .partialUp, interruption) { [delegate = driver.delegate] in
      try await body($0, delegate)
    }
    guard last.succeeded || last.isKilled else {
      throw Violation("a command of the team fails", line)
    }
  }
}
