import ForgeClusterAccess
import ForgeDCOS
package import ForgeEngine
package import ForgeHealth
package import ForgeModel
package import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
package import ForgeRedaction

/// An explanation of why a cluster is unhealthy, with the root cause, log lines and remedy.
package struct Diagnosis: Sendable {
  package var health: ClusterHealth
  package var fault: KnownFault?
  /// The journal entries that show the known fault, or else an excerpt around the last error.
  package var journal: [LogEntry]
  /// The end of the failing VM's serial console, read only if SSH is of no use.
  package var console: [String]
  package var journalError: ForgeError?
  /// The advice to wait, if the failing component is merely starting or stopping.
  var wait: Remedy?

  /// The remedies to suggest, which are empty only if the cluster is healthy.
  package var next: [Remedy] { remedies.possible }

  private var remedies: [Remedy] {
    guard !health.isHealthy else { return [] }
    if let obstacle = health.obstacle { return obstacle.next }
    if let restore = health.unfinishedRestore, restore.phase == .stopped { return [restore.remedy] }
    if let fault {
      let wipe = health.unfinishedWipes.first { $0.subject == health.firstCause?.node.description }
      let commands = fault.next.compactMap(\.command)
      return fault.next + (wipe?.next.filter { $0.command.map(commands.contains) != true } ?? [])
    }
    if let wait { return [wait] }
    if let cause = health.firstCause { return [.external(.fixNode, "fix \(cause)")] }
    if health.nodes.allSatisfy(\.state.isGood), let work = health.unfinishedWork(of: "").first {
      return work.next
    }
    let slow = health.nodes.flatMap(\.components).first {
      $0.state == .unknown && $0.codes.contains(.probeTimeout)
    }
    if let fault = slow.flatMap(KnownFaults.of) { return fault.next }
    return health.nodes.contains { $0[.machine]?.state == .unknown }
      ? [.external(.startHypervisor, "make the hypervisor reachable; see \(dcosforge: "doctor")")]
      : [.external(.fixNode, "fix what keeps the unknown checks from running")]
  }
}

/// An investigation of the root cause of a cluster's failure.
package struct Diagnose: Sendable {
  private let spec: ClusterSpec
  private var reader: HealthReader
  private let redaction: Redaction
  private let hasDeadline: Bool

  private static let journalTimeout = Duration.seconds(20)
  private static let journalLines = 300
  private static let zooKeeperDataFaultID = Problem.Kind.zooKeeperData.rawValue
  private static let timeServices = HealthComponent.clock.units(for: .master)
  static let shownLines = 8

  /// Creates an investigation in which each node has `deadline` to respond.
  package init(
    _ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext,
    deadline: Duration? = nil, redaction: Redaction, isBuiltIn: Bool = false
  ) {
    self.spec = spec
    self.redaction = redaction
    reader = HealthReader(spec, keys: keys, context: context, nodeTimeout: deadline)
    hasDeadline = deadline != nil
    reader.pingsPeers = true
    reader.isBuiltIn = isBuiltIn
  }

  /// Reads the cluster's health, and waits for slow checks unless a deadline was given. Otherwise a
  /// hung service would be unknown, and its dependents would be mistaken for the root cause.
  private func readHealth() async -> ClusterHealth {
    if hasDeadline { await reader.read() } else { await reader.readWaitingForSlowServices() }
  }

  package func run(reusing health: ClusterHealth? = nil) async -> Diagnosis {
    await reader.connections.closing {
      let found = if let health { health } else { await readHealth() }
      return await diagnosis(of: found.countingUnfinishedWork())
    }
  }

  /// Diagnoses the root cause and the first failure on each other node, up to `limit` in total.
  func runOnFailingNodes(limit: Int) async -> [Diagnosis] {
    await reader.connections.closing {
      var health = await readHealth()
      // The run in progress is ignored, because `repair` must not be advised to wait for itself.
      health.run = nil
      if health.isHealthy { await reader.addWorkloads(of: spec, to: &health) }
      var all = [await diagnosis(of: health)]
      let first = health.firstCause
      for cause in health.causes.filter({ $0 != first }).prefix(limit - 1) {
        health.firstCause = cause
        all.append(await diagnosis(of: health))
      }
      return all
    }
  }

  private func diagnosis(of health: ClusterHealth) async -> Diagnosis {
    var diagnosis = Diagnosis(health: health, fault: nil, journal: [], console: [])
    if let code = health.obstacle?.code {
      diagnosis.fault = KnownFaults.named(code.rawValue)
    } else if let cause = health.firstCause, let node = spec.node(cause.node) {
      let hasOwnError = await explain(cause, on: node, &diagnosis)
      diagnosis.wait = wait(for: cause, hasOwnError: hasOwnError, diagnosis)
      if let wait = diagnosis.wait, diagnosis.fault?.next.first != wait {
        diagnosis.fault = diagnosis.fault?.advising(wait)
      } else if diagnosis.fault?.id == Self.zooKeeperDataFaultID, spec.nodes(.master).count == 1 {
        diagnosis.fault = diagnosis.fault?.advising(.restoreBackup)
      }
      if let fault = diagnosis.fault { diagnosis.fault = await addressed(fault, to: node) }
    }
    return diagnosis
  }

  /// Returns the advice to wait if the failure is likely to resolve itself. Restarting a starting
  /// component would only repeat its startup, and on a master it could break the quorum.
  private func wait(for cause: HealthCause, hasOwnError: Bool, _ diagnosis: Diagnosis) -> Remedy? {
    let code = diagnosis.fault?.code
    let isTransient = diagnosis.fault == nil || code.map(Startup.faults.contains) == true
    if diagnosis.health.run != nil, isTransient || code == .machineOff || code == .dockerStopped {
      return .run("events --follow", to: "let the running command finish")
    }
    let isStarting = diagnosis.health.startup(of: cause.component, on: cause.node) != nil
    return isTransient && isStarting && !hasOwnError ? .awaitStartup : nil
  }

  private func addressed(_ fault: KnownFault, to node: NodeSpec) async -> KnownFault {
    let identity = ClusterIdentity(spec)
    let isOutOfReach = fault.code == .libvirtOutOfReach
    var fault = fault
    var name = node.hypervisor ?? spec.hypervisors.first?.name
    if spec.hypervisors.count > 1 || isOutOfReach {
      let answers = await reader.context.hypervisors.onEach {
        (name, hypervisor) async throws(ForgeError) in
        try await hypervisor.domains(as: name)
      }
      let domains = answers.values.flatMap { (try? $0.get()) ?? [] }
      name = identity.domain(of: node.name, among: domains)?.record.hypervisor ?? name
      for host in spec.hypervisors.reversed() where isOutOfReach {
        guard case .failure(let error)? = answers[host.name] else { continue }
        name = host.name
        fault = Self.fault(of: error.redacted, else: fault)
      }
    }
    return fault.addressed(
      to: node, domain: identity.domainName(node.name), uri: redaction.text(spec.uri(of: name)))
  }

  /// Returns the known fault for a hypervisor's error, or else `general` with the error's cause and
  /// advice, which tell a broken connection from a stopped libvirt.
  private static func fault(of error: ForgeError, else general: KnownFault) -> KnownFault {
    if let known = KnownFaults.of(error) { return known }
    var fault = error.next.isEmpty ? general : general.advising(all: error.next)
    fault.cause = error.summary
    fault.command = error.next.compactMap(\.command).first ?? general.command
    return fault
  }

  /// Adds the known fault that matches `cause`, and the log lines that show it, to `diagnosis`.
  /// Returns whether the unit fails by an error of its own, which waiting does not cure.
  private func explain(
    _ cause: HealthCause, on node: NodeSpec, _ diagnosis: inout Diagnosis
  ) async -> Bool {
    diagnosis.fault = diagnosis.health[cause].flatMap(KnownFaults.of)
    let hostFault = diagnosis.health.nodes.first { $0.node == node.name }?.hostFault
    if cause.component == .machine, let hostFault, hostFault.state == .fail {
      if let remedy = hostFault.remedy { diagnosis.fault = diagnosis.fault?.advising(remedy) }
      return false
    }
    guard cause.component > .ssh else {
      let domains = try? await reader.context.hypervisors.domains()
      let own = ClusterIdentity(spec).domain(of: node.name, among: domains ?? [])
      if cause.component == .ssh, own?.metadata.hasCompletedFirstBoot == false,
        [.loginRefused, .hostKeyChanged, .sshdStopped, .nodeSilent].contains(diagnosis.fault?.code)
      {
        diagnosis.fault = KnownFaults.named(FaultCode.firstLoginFailed.rawValue)
      }
      let text = await reader.context.hypervisors.consoleTail(
        of: own?.record, lines: Self.shownLines)
      diagnosis.console = redaction.text(text).split(whereSeparator: \.isNewline).map(String.init)
      return false
    }
    guard let check = diagnosis.health[cause],
      let state = diagnosis.health.nodes.first(where: { $0.node == node.name })
    else { return false }
    if let mount = check.mount {
      let measure = diagnosis.fault?.code == .inodesGone ? "--inodes" : "-h"
      diagnosis.fault?.command = .exec(
        ["du", "-x", measure, "--max-depth=2", mount], on: node.name)
    }
    // A ZooKeeper server that is serving has recovered, whatever it logged earlier.
    if check.isStarting, state.zooKeeper != nil { return false }
    var journal: UnitJournal?
    let units = check.unit.map { [$0] } ?? (cause.component == .clock ? Self.timeServices : [])
    do throws(ForgeError) {
      if !units.isEmpty { journal = try await self.journal(of: units, on: node) }
    } catch {
      diagnosis.journalError = error
    }
    let finding = UnitFinding(check, of: state, in: diagnosis.health, journal: journal)
    diagnosis.fault = finding.fault(refining: diagnosis.fault)
    diagnosis.journal = finding.evidence(limit: Self.shownLines)
    return finding.hasOwnError
  }

  private func journal(
    of units: [String], on node: NodeSpec
  ) async throws(ForgeError) -> UnitJournal {
    var request = LogRequest(units: units, lines: Self.journalLines)
    // Read only this boot, because a hard reset loses the journal's last minutes, which may have
    // shown that the service recovered from an error.
    request.isThisBootOnly = true
    var (entries, now) = try await read(request, on: node)
    // On an agent with many tasks, systemd's messages about those tasks crowd out all other
    // entries.
    if entries.count(where: \.isFromSystemd) > Self.journalLines / 2 {
      request.omitsSystemd = true
      let own = try await read(request, on: node).entries.filter { !$0.isFromSystemd }
      entries = LogEntry.merged([own, entries.filter(\.isFromSystemd)])
    }
    var redactor = LogRedactor(redaction)
    return UnitJournal(redactor.redacted(entries), now: now)
  }

  private func read(
    _ request: LogRequest, on node: NodeSpec
  ) async throws(ForgeError) -> (entries: [LogEntry], now: Int64) {
    let (entries, reading) = try await reader.connections.run(
      request, on: node, timeout: Self.journalTimeout)
    try reading.checkLineLimit()
    return (entries, reading.now ?? 0)
  }
}
