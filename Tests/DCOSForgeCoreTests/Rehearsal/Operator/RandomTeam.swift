@testable import ForgeClusterAccess
@testable import ForgeEngine
@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeState
@testable import ForgeSupport
@testable import ForgeTestHosts
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Operators who take turns on a simulated cluster, each with a real state directory. After every
/// command, the keys that the simulated nodes accept are compared with what the moves allow.
struct RandomTeam {
  enum Person: String, CaseIterable { case ann, bob, cy }

  enum Move {
    /// A new line in `ssh.authorized_keys`, and an `up`.
    case list(Person)
    /// That, and the person's `adopt`.
    case join(Person)
    case leave(Person)
    /// The person runs the following commands, after an `adopt`.
    case takeOver(Person)
    case rotate(killedAtChange: Int? = nil)
    case up, stopAgent, startAgent, wipeAgent, retireAgent, returnAgent, snapshot, restore
  }

  let cluster: SimulatedCluster
  private(set) var spec = Samples.cluster(masters: 1, agents: 2, publicAgents: 0)
  private(set) var log: [String] = []
  private let scratch: Scratch
  private let agents: [NodeSpec]
  private var personalKeys: [Person: KeyPair] = [:]
  /// The person who runs the commands.
  private var current = Person.ann
  private var listed: Set<Person> = [.ann]
  /// The people whose state directories must be able to log in.
  private var members: Set<Person> = [.ann]
  /// The people whose state directories got in through their listed keys.
  private var adopters: Set<Person> = []
  private var revokedUserKeys: Set<[UInt8]> = []
  private var replacedHostKeys: Set<[UInt8]> = []
  private var snapshot: (name: String, listed: Set<Person>)?
  /// Who was listed when the agent retired.
  private var listedOnKeptDisk: Set<Person>?
  /// Whether the commands that bring old disks back get `--identity`.
  var passesIdentity = true
  private var identity: KeyPair?

  /// Creates the cluster from Ann's state directory.
  init(seed: UInt64) throws {
    cluster = SimulatedCluster(seed: seed)
    scratch = try Scratch()
    agents = spec.nodes.filter(\.role.isAgent)
    for person in Person.allCases { personalKeys[person] = try .generate(comment: person.rawValue) }
    try make(.up)
  }

  static func moves(seed: UInt64, count: Int) -> [Move] {
    var draw = SeededGenerator(seed: seed, stream: "team")
    return (0..<count).map { _ in
      let person = Person.allCases[draw.index(below: Person.allCases.count)]
      let moves: [Move] = [
        .list(person), .join(person), .leave(person), .takeOver(person), .takeOver(person),
        .rotate(), .rotate(killedAtChange: 1 + draw.index(below: 80)), .up, .stopAgent, .startAgent,
        .wipeAgent, .retireAgent, .returnAgent, .snapshot, .restore, .restore,
      ]
      return moves[draw.index(below: moves.count)]
    }
  }

  // MARK: moves

  /// Makes the move, unless it is impossible at present.
  mutating func make(_ move: Move) throws {
    log.append("# \(move)")
    let agent = agents[0].name
    switch move {
    case .list(let person):
      listed.insert(person)
      try make(.up)
    case .join(let person):
      try make(.list(person))
      try adopt(as: person)
    case .leave(let person):
      guard person != current, listed.remove(person) != nil else { return }
      members.remove(person)
      if adopters.contains(person) { revokedUserKeys.formUnion(try userKeys(of: person)) }
      try make(.up)
    case .takeOver(let person):
      guard listed.contains(person), person != current else { return }
      // `adopt` needs running nodes.
      if runningNodes.count < spec.nodes.count { try make(.startAgent) }
      try adopt(as: person)
      current = person
    case .rotate(let change): try rotate(killedAtChange: change)
    case .up: try run(.up())
    case .stopAgent: try run(.power(.stop, [agent]))
    case .startAgent: try run(.power(.start, [agent]))
    case .wipeAgent:
      snapshot = nil
      try run(.wipe([agent], .cluster(until: .health)))
    case .retireAgent:
      guard listedOnKeptDisk == nil else { return }
      (listedOnKeptDisk, snapshot) = (listed, nil)
      spec.nodes.removeAll { $0.name == agents[1].name }
      try make(.up)
    case .returnAgent:
      guard try takeOver(asOneOf: listedOnKeptDisk ?? []) else { return }
      defer { identity = nil }
      (listedOnKeptDisk, snapshot) = (nil, nil)
      spec.nodes.append(agents[1])
      try make(.up)
    case .snapshot:
      let name = "s\(log.count)"
      try runSnapshots("create") { try await $0.create(name) }
      snapshot = (name, listed)
    case .restore:
      guard let (name, then) = snapshot, try takeOver(asOneOf: then) else { return }
      defer { identity = nil }
      try runSnapshots("restore") { try await $0.restore(name) }
    }
  }

  /// Continues as someone whose key an old disk accepts, if any of them is still listed.
  private mutating func takeOver(asOneOf people: Set<Person>) throws -> Bool {
    let candidates = ([current] + Person.allCases).filter(people.intersection(listed).contains)
    guard let person = candidates.first else { return false }
    try make(.takeOver(person))
    identity = passesIdentity ? personalKeys[person] : nil
    return true
  }

  private mutating func adopt(as person: Person) throws {
    let (spec, directory, identity) = (spec, try directory(of: person), personalKeys[person])
    let before = try userKeys(of: person)
    try command("adopt as \(person)") { cluster in
      var context = cluster.context(of: spec)
      if let identity { context.shell = cluster.shell(identity: identity) }
      let adopt = Adopt(spec, stateDirectory: directory, context: context, identity: identity)
      try await adopt.run(try await adopt.prepare()).check()
    }
    if try userKeys(of: person) != before { adopters.insert(person) }
    members.insert(person)
    try judge()
  }

  private mutating func rotate(killedAtChange change: Int?) throws {
    let (spec, directory) = (spec, try directory(of: current))
    let userKeys = try Person.allCases.flatMap(userKeys)
    let unfinished = try wanted().keys.hosts.values.compactMap(\.next?.publicBytes)
    let hostKeys = runningNodes.map(\.hostKey).filter { !unfinished.contains($0) }
    members = [current]
    do {
      try command("keys rotate", killedAtChange: change) { cluster in
        let rotation = KeyRotation(
          spec, stateDirectory: directory, context: try Self.context(spec, directory, cluster)
        ) { () throws(ForgeError) in try Self.context(spec, directory, cluster).shell }
        try await rotation.run(delegate: UnattendedDelegate()).check()
      }
      revokedUserKeys.formUnion(userKeys)
      replacedHostKeys.formUnion(hostKeys)
    } catch let failure as Simulation.Failure where failure.reason == .killed {
      log.append("# killed")
    }
    try judge()
  }

  private mutating func run(_ action: Request.Action) throws {
    spec.ssh.authorizedKeys = Person.allCases.filter(listed.contains).compactMap {
      personalKeys[$0]?.publicLine
    }
    let (wanted, directory, identity) = (try wanted(), try directory(of: current), identity)
    try command("\(action)") { cluster in
      let context = try Self.context(wanted.spec, directory, cluster, identity: identity)
      let delegate = UnattendedDelegate(ring: StoredKeys(directory, wanted.spec))
      try await Workflow(Request(action), wanted, context: context).run(delegate: delegate).check()
    }
    // As the plan advises for a kept disk whose host key the state directory lacks.
    if identity != nil { try adopt(as: current) }
    try judge()
  }

  private mutating func runSnapshots(
    _ name: String, _ body: @escaping @Sendable (Snapshots) async throws -> Void
  ) throws {
    let (wanted, directory, identity) = (try wanted(), try directory(of: current), identity)
    try command("snapshot \(name)") { cluster in
      let context = try Self.context(wanted.spec, directory, cluster, identity: identity)
      let snapshots = Snapshots(wanted.spec, keys: wanted.keys, context: context)
      try await body(snapshots)
      try await snapshots.awaitHealth()
    }
    try judge()
  }

  private mutating func command(
    _ line: String, killedAtChange change: Int? = nil,
    _ body: @escaping @Sendable (SimulatedCluster) async throws -> Void
  ) throws {
    log.append("\(current): \(line)")
    _ = try Simulation.run(on: cluster) { try await $0.clock.sleep(for: .seconds(120)) }
    let limit = change.map { cluster.state.changes + $0 }
    _ = try Simulation.run(on: cluster, killAtChanges: limit, body)
  }

  // MARK: state directories

  func directory(of person: Person) throws -> StateDirectory {
    try StateDirectory(root: scratch.file(person.rawValue), cluster: spec.name)
  }

  /// Returns the cluster with the keys that a command prepares once it has the lock.
  private func wanted() throws -> WantedCluster {
    let directory = try directory(of: current)
    try directory.settleHostKeys(of: cluster.state.domainRecords(on: "").compactMap(\.metadata))
    var wanted = Samples.wanted(spec)
    wanted.keys = try directory.keys(for: spec).all
    wanted.keys.identity = identity?.fingerprint
    return wanted
  }

  static func context(
    _ spec: ClusterSpec, _ directory: StateDirectory, _ cluster: SimulatedCluster,
    identity: KeyPair? = nil
  ) throws(ForgeError) -> ForgeContext {
    let user = try directory.readKeys(for: spec).user
    var context = cluster.context(of: spec)
    context.shell = FormerKeysShell(
      user,
      former: directory.formerUserKeys(besides: user).map(\.key) + [identity].compactMap(\.self)
    ) { cluster.shell(identity: $0) }
    return context
  }

  /// Returns the public part of every private user key in the person's state directory.
  private func userKeys(of person: Person) throws -> [[UInt8]] {
    let directory = try directory(of: person)
    guard let user = try? KeyPair.identity(at: directory.userKeyPath) else { return [] }
    return [user.publicKey] + directory.formerUserKeys(besides: user).map(\.key.publicKey)
  }

  // MARK: judging

  private var runningNodes: [SimulatedNode] {
    spec.nodes.compactMap { cluster.state.node($0.name) }.filter(\.isUp)
  }

  private func judge() throws {
    let pinned = try directory(of: current).readKeys(for: spec).all
    for node in runningNodes {
      let accepted = Set(node.authorizedKeys)
      for (person, key) in personalKeys
      where accepted.contains(key.publicKey) != listed.contains(person) {
        throw Violation("a node differs from ssh.authorized_keys", "\(person) on \(node.name)")
      }
      guard accepted.isDisjoint(with: revokedUserKeys) else {
        throw Violation("a revoked state directory can log in", "\(node.name)")
      }
      guard !replacedHostKeys.contains(node.hostKey) else {
        throw Violation("a replaced host key is in use", "\(node.name)")
      }
      for person in members where try accepted.isDisjoint(with: userKeys(of: person)) {
        throw Violation("an operator is locked out", "\(person) on \(node.name)")
      }
      let endpoint = spec.node(node.name).flatMap { pinned.endpoint($0, spec.ssh) }
      guard endpoint?.isIdentified(by: node.hostKey) == true else {
        throw Violation("the operator cannot verify a node", "\(node.name)")
      }
    }
  }
}
