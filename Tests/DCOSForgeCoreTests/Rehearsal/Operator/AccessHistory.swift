@testable import ForgeDCOS
@testable import ForgeEngine
@testable import ForgeHealth
@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeRehearsal
@testable import ForgeTestSamples
@testable import ForgeWorld

/// A key or an address that the cluster file can list.
enum Grant: Hashable, Sendable {
  case key(Person)
  /// An address by its last byte. An even one gets every port, and an odd one Mesos's.
  case address(Int)

  static let all = Person.allCases.map(key) + [7, 8].map(address)

  fileprivate var entry: AllowedSource? {
    guard case .address(let byte) = self else { return nil }
    return Samples.allowed("192.0.2.\(byte)", ports: byte.isMultiple(of: 2) ? [] : [5050...5051])
  }

  fileprivate func isAdmitted(by node: SimulatedNode, as role: NodeRole) -> Bool {
    if case .key(let person) = self { return node.authorizedKeys.contains(person.key.publicKey) }
    guard let source = entry?.source, let filter = node.filter else { return false }
    return filter.accepts(source, port: 5051, on: role)
  }
}

/// The versions of the cluster file's keys and addresses, and what the commands so far must have
/// made of them. It knows only that `up` applies a file, and nothing of dcosforge's records.
struct AccessHistory {
  /// The versions, the current one last.
  private(set) var files: [Set<Grant>] = [[]]
  /// The version with which the next command runs, if that is not the current one.
  var outdated: Set<Grant>?
  /// Whether each grant is in force. A grant is absent after an `up` that may have changed it.
  private var inForce = Dictionary(uniqueKeysWithValues: Grant.all.map { ($0, false) })
  /// The grants that were in force once, and that an unconfirmed `up` must not give back.
  private var removed: Set<Grant> = []
  /// The disks that have booted without a command, or under one that was cut short.
  var behind: Set<String> = []

  var current: Set<Grant> { files[files.count - 1] }
  var listed: Set<Person> { Set(Person.allCases.filter { current.contains(.key($0)) }) }

  mutating func set(_ grant: Grant, isListed: Bool) {
    files.append(isListed ? current.union([grant]) : current.subtracting([grant]))
  }

  func edit(_ spec: inout ClusterSpec) {
    let grants = Grant.all.filter((outdated ?? current).contains)
    for case .key(let person) in grants { spec.ssh.authorizedKeys.append(person.key.publicLine) }
    if case let entries = grants.compactMap(\.entry), !entries.isEmpty {
      spec.network.allowed = entries
    }
  }

  /// Notes a command, and checks that it has changed no node's access unless it is `up`.
  mutating func judge(
    _ command: OperatorCommand, _ run: SimulationRun.CommandRun, of spec: ClusterSpec,
    from before: SimulatedWorld, to after: SimulatedWorld
  ) throws(Violation) {
    let file = outdated ?? current
    let isNewCluster = [before, after].contains { $0.nodes.isEmpty }
    for grant in Grant.all where isNewCluster || command.name == "up" {
      let isListed = file.contains(grant)
      if isNewCluster {
        removed.remove(grant)
        inForce[grant] = nil
      } else if isListed, removed.contains(grant), command.has("</dev/null") {
        continue
      }
      if run.succeeded, command.name == "up" {
        if !isListed, inForce[grant] == true { removed.insert(grant) }
        inForce[grant] = isListed
      } else if inForce[grant] != isListed {
        inForce[grant] = nil
      }
      if inForce[grant] != false { removed.remove(grant) }
    }
    let reached = run.report?.records.filter(\.outcome.isGood).compactMap(\.step.id.node) ?? []
    for wanted in spec.nodes {
      guard let node = after.node(wanted.name), node.isUp else { continue }
      let old = before.machines[node.disk]
      let hasBooted = old?.boots != node.boots
      if hasBooted, !run.succeeded { behind.insert(node.disk) }
      // A drained agent may stay suspended.
      let isReached =
        run.succeeded && after.domains.on(disk: node.disk)?.record.state == .running
        && (hasBooted || ["start", "restart"].contains(command.name) && reached.contains(node.name)
          || command.words == ["up"]
          || command.has("--undo") && command.name == "drain"
            && command.nodes.contains(node.name))
      if isReached { behind.remove(node.disk) }
      guard let old, command.name != "snapshot" || isReached else { continue }
      for (grant, isInForce) in inForce
      where grant.isAdmitted(by: node, as: wanted.role) != isInForce {
        let detail = "\(grant) on \(node.name)"
        if grant.isAdmitted(by: old, as: wanted.role) == isInForce, node.filter != nil {
          throw Violation(isInForce ? "takes access away" : "gives removed access back", detail)
        }
        guard isReached, !isInForce else { continue }
        throw Violation("leaves removed access on a node that it has reached", detail)
      }
    }
  }

  /// Returns each running node that admits something which was removed.
  func breaches(of spec: ClusterSpec, in world: SimulatedWorld) -> [(NodeName, Grant)] {
    spec.nodes.flatMap { wanted -> [(NodeName, Grant)] in
      guard let node = world.node(wanted.name), node.isUp else { return [] }
      return Grant.all.filter { inForce[$0] == false && $0.isAdmitted(by: node, as: wanted.role) }
        .map { (node.name, $0) }
    }
  }
}

extension RandomOperator {
  func checkRemovedAccessIsReported() throws {
    let breaches = access.breaches(of: wanted.spec, in: cluster.state)
    guard !breaches.isEmpty, case let health = try status() else { return }
    for (name, grant) in breaches {
      let node = health.nodes.first { $0.node == name }
      let isReported =
        node?.components.contains { $0.component.rawValue == "access" && $0.state == .fail } == true
      // Nothing can be said of a node that does not respond, or that no hypervisor lists.
      let isUnread = node?.took == nil || node?[.machine]?.found != .ok
      guard !isReported, !isUnread || health.isHealthy && node?.drain == nil else { continue }
      throw Violation("status hides removed access", "\(grant) on \(name)")
    }
  }

  /// Checks that no node has started the operator's command twice during one run.
  func checkCommandsRanOnce(since before: SimulatedWorld) throws(Violation) {
    for (disk, node) in cluster.state.machines
    where node.startedPrograms.count > (before.machines[disk]?.startedPrograms.count ?? 0) + 1 {
      throw Violation("runs the operator's command twice", "\(node.name)")
    }
  }
}
