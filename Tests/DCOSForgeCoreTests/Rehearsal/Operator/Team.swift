@testable import ForgeClusterAccess
@testable import ForgeEngine
@testable import ForgeFiles
@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeSupport
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

enum Person: String, CaseIterable, Sendable {
  case ann, bob, cy

  private static let keys = Dictionary(
    uniqueKeysWithValues: allCases.map {
      ($0, Samples.must(try? KeyPair.generate(comment: $0.rawValue)))
    })

  /// The key that the cluster file can list.
  var key: KeyPair { Samples.must(Self.keys[self]) }
}

/// The people as whom the random operator acts in turn, each with a real state directory.
struct Team {
  enum Move: Sendable {
    /// A new line in `ssh.authorized_keys`, an `up`, and the person's `adopt`.
    case join(Person)
    /// The person runs the following commands, after an `adopt`.
    case takeOver(Person)
    case rotate(killedAtChange: Int? = nil)
    /// Commands that may need a running cluster, or an earlier member's key.
    case wipeAgent, retireAgent, returnAgent, snapshot, restore
  }

  private let scratch: Scratch
  private let cluster: String
  /// The person who runs the commands.
  var current = Person.ann
  /// The people whose state directories must be able to log in.
  var members: Set<Person> = [.ann]
  /// The people whose state directories got in through their listed keys.
  var adopters: Set<Person> = []
  var revokedUserKeys: Set<[UInt8]> = []
  var replacedHostKeys: Set<[UInt8]> = []
  var snapshot: (name: String, listed: Set<Person>)?
  /// Who was listed when the agent retired.
  var listedOnKeptDisk: Set<Person>?
  /// Whether the commands that bring old disks back get `--identity`.
  var passesIdentity = true
  var identity: KeyPair?
  /// The keys of the current state directory, as of the last ``reloadKeys(for:in:)``.
  private(set) var keys = ClusterKeys(userPublicLine: "", hosts: [:])

  init(of spec: ClusterSpec) throws {
    scratch = try Scratch()
    cluster = spec.name
  }

  func directory(of person: Person? = nil) throws -> StateDirectory {
    try StateDirectory(root: scratch.file((person ?? current).rawValue), cluster: cluster)
  }

  /// Prepares the keys as a command does once it has the lock.
  mutating func reloadKeys(for spec: ClusterSpec, in world: SimulatedWorld) throws {
    let directory = try directory()
    try directory.settleHostKeys(of: world.domainRecords(on: "").compactMap(\.metadata))
    keys = try directory.keys(for: spec).all
    keys.identity = identity?.fingerprint
  }

  /// Returns a factory of shells that log in with the keys which the directory has by then.
  func shells(for spec: ClusterSpec, on cluster: SimulatedCluster) throws
    -> KeyRotation.ShellFactory
  {
    { [directory = try directory(), identity] () throws(ForgeError) in
      let user = try directory.readKeys(for: spec).user
      let former = directory.formerUserKeys(besides: user).map(\.key)
      return FormerKeysShell(user, former: former + [identity].compactMap(\.self)) {
        cluster.shell(identity: $0)
      }
    }
  }

  /// Returns the public part of every private user key in the person's state directory.
  func userKeys(of person: Person) throws -> [[UInt8]] {
    let directory = try directory(of: person)
    guard let user = try? KeyPair.identity(at: directory.userKeyPath) else { return [] }
    return [user.publicKey] + directory.formerUserKeys(besides: user).map(\.key.publicKey)
  }

  mutating func remove(_ person: Person) throws {
    members.remove(person)
    if adopters.contains(person) { revokedUserKeys.formUnion(try userKeys(of: person)) }
  }

  /// Checks the nodes that are known to have followed every change.
  func judge(_ nodes: [SimulatedNode], of spec: ClusterSpec) throws {
    let pinned = try directory().readKeys(for: spec).all
    for node in nodes {
      let accepted = Set(node.authorizedKeys)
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

/// A delegate that keeps the nodes' generations in a real state directory.
struct DirectoryDelegate: RunDelegate {
  let base: any RunDelegate
  let keys: StoredKeys

  var isAttended: Bool { base.isAttended }
  var isPreapproved: Bool { base.isPreapproved }
  var canConfirm: Bool { base.canConfirm }

  func showRefusals(of plan: Plan) {}

  func show(_ losses: [Loss]) { base.show(losses) }

  func confirm(_ plan: Plan) async throws(ForgeError) -> Approval { try await base.confirm(plan) }

  func nextKeys(past generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys {
    try keys.next(past: generations)
  }

  func commitNextGenerations(past generations: [NodeName: Int]) throws(ForgeError) {
    try keys.renew(generations)
  }

  func restoreKeys(of generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys {
    try keys.restore(generations)
  }

  func supervise(_ run: @escaping Run) async throws -> RunReport { try await base.supervise(run) }
}
