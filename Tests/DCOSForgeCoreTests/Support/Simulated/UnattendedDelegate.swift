import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeSupport
@testable import ForgeWorkflows
@testable import ForgeWorld

/// A user without a terminal, such as a script, that records the losses that a run announces.
final class UnattendedDelegate: RunDelegate {
  let shown = Locked<[Loss]>([])
  let resumption = Locked<Remedy?>(nil)
  let canConfirm: Bool
  private let beforeRun: @Sendable () async throws -> Void
  private let answering: @Sendable () async -> Void
  private let ring: (any KeyStore)?
  private let invariants: Invariants?

  /// Creates a delegate for which `yes` stands for `--yes`. `ring` is needed only if a node gets a
  /// new VM. `beforeRun` is called between the plan's confirmation and its first step.
  init(
    yes: Bool = true, ring: (any KeyStore)? = nil, telling invariants: Invariants? = nil,
    beforeRun: @escaping @Sendable () async throws -> Void = {},
    answering: @escaping @Sendable () async -> Void = {}
  ) {
    self.answering = answering
    canConfirm = yes
    self.beforeRun = beforeRun
    self.ring = ring
    self.invariants = invariants
  }

  private var store: any KeyStore {
    get throws(ForgeError) {
      guard let ring else { throw ForgeError(.internalFault, "has no keys") }
      return ring
    }
  }

  var isAttended: Bool { false }

  var isPreapproved: Bool { canConfirm }

  func showRefusals(of plan: Plan) {}

  func showResumption(_ remedy: Remedy) { resumption.withLock { $0 = remedy } }

  func show(_ losses: [Loss]) {
    shown.withLock { $0 += losses }
    invariants?.agree(to: losses)
  }

  func confirm(_ plan: Plan) async throws(ForgeError) -> Approval {
    await answering()
    guard canConfirm else {
      // The issue is recorded so that a test that expects a refusal for safety reasons cannot pass
      // merely because `--yes` is missing.
      Issue.record("the plan needs --yes")
      throw ForgeError(.refused, "not confirmed, nothing was changed")
    }
    return .preapproved
  }

  func nextKeys(past generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys {
    try store.next(past: generations)
  }

  func commitNextGenerations(past generations: [NodeName: Int]) throws(ForgeError) {
    try store.renew(generations)
  }

  func restoreKeys(of generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys {
    try store.restore(generations)
  }

  func supervise(_ run: @escaping Run) async throws -> RunReport {
    try await beforeRun()
    return try await run { _ in }
  }
}

extension Workflow {
  init(
    _ action: PowerAction, _ nodes: [NodeSpec], of spec: ClusterSpec, keys: ClusterKeys,
    context: ForgeContext, force: Bool = false
  ) {
    self.init(
      Request(.power(action, nodes.map(\.name)), force: force),
      WantedCluster(spec: spec, keys: keys), context: context)
  }

  func run() async throws -> RunReport { try await run(delegate: UnattendedDelegate()) }
}

extension Restore {
  func run() async throws -> RunReport { try await run(delegate: UnattendedDelegate()) }
}

extension Adopt {
  func run(_ prepared: Prepared) async throws -> RunReport {
    try await run(prepared, delegate: UnattendedDelegate())
  }
}

extension AdoptImported {
  func run(_ prepared: Prepared) async throws -> RunReport {
    try await run(prepared, delegate: UnattendedDelegate())
  }
}

extension Destroy {
  func run() async throws { try await run(delegate: UnattendedDelegate()) }
}

extension Snapshots {
  func create(_ name: String) async throws {
    try await create(name, delegate: UnattendedDelegate())
  }
  func restore(_ name: String) async throws {
    try await restore(name, delegate: UnattendedDelegate())
  }
  func delete(_ name: String) async throws {
    try await delete(name, delegate: UnattendedDelegate())
  }
}

extension Invariants {
  /// Allows the VM to be powered off and its disks erased, for a test that runs no command.
  func agreeToLose(_ vm: DomainRecord, of spec: ClusterSpec) {
    guard let metadata = vm.metadata else { return }
    let disks = ClusterIdentity(spec).disks(of: (vm, metadata))
    agree(
      to: [Loss(.powerOff, .vm, of: metadata.node, "")]
        + disks.map { Loss(.erase, .disk($0.id), of: metadata.node, "") })
  }
}
