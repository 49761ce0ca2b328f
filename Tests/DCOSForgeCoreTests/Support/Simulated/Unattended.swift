@testable import DCOSForgeCore
@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeSimulation
@testable import ForgeSupport

/// Says `--yes`, and keeps the losses that it was shown.
final class Unattended: RunDelegate {
  let shown = Locked<[Loss]>([])
  private let renew: @Sendable ([NodeName: Int]) throws(ForgeError) -> ClusterKeys

  init(renew: @escaping @Sendable ([NodeName: Int]) throws(ForgeError) -> ClusterKeys) {
    self.renew = renew
  }

  /// For a command that gives no node a new VM.
  convenience init() {
    self.init { (_) throws(ForgeError) in throw ForgeError(.internalFault, "no keys to renew") }
  }

  var isAttended: Bool { false }

  func showRefusals(of plan: Plan) {}

  func show(_ losses: [Loss]) { shown.withLock { $0 += losses } }

  func confirm(_ plan: Plan) -> Bool { false }

  func renewKeys(past generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys {
    try renew(generations)
  }

  func supervise(_ run: @escaping Run) async throws -> RunReport { try await run { _ in } }
}

extension Up {
  /// Without `--yes`: a plan that needs a reimage is refused.
  func run(_ extent: RunExtent = .cluster(until: .health)) async throws -> RunReport {
    try await run(try await prepare(extent), extent)
  }

  func run(
    _ prepared: Prepared, _ extent: RunExtent = .cluster(until: .health)
  ) async throws -> RunReport {
    try await PlanRunner(.up, context: context, delegate: Unattended())
      .run(prepared) { () async throws(ForgeError) in try await prepare(extent) }
  }
}

extension Power {
  func run() async throws -> RunReport { try await run(delegate: Unattended()) }
}

extension Restore {
  func run() async throws -> RunReport { try await run(delegate: Unattended()) }
}

extension Destroy {
  func run() async throws { try await run(delegate: Unattended()) }
}

extension Snapshots {
  func create(_ name: String) async throws { try await create(name, delegate: Unattended()) }
  func restore(_ name: String) async throws { try await restore(name, delegate: Unattended()) }
  func delete(_ name: String) async throws { try await delete(name, delegate: Unattended()) }
}

extension Invariants {
  /// For a test that stops a VM, or erases its disk, by itself.
  func agreeToLose(_ vm: DomainRecord, of spec: ClusterSpec) {
    guard let mark = vm.mark else { return }
    let disks = ClusterIdentity(spec).disks(of: (vm, mark))
    agree(
      to: [Loss(.powerOff, .vm, of: mark.node, "")]
        + disks.map { Loss(.erase, .disk($0.id), of: mark.node, "") })
  }
}
