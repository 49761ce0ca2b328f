import ForgeClusterAccess
import ForgeDCOS
package import ForgeEngine
import ForgeEvents
package import ForgeHealth
package import ForgeModel
package import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
package import ForgeRedaction

/// Why a cluster is not well: the first cause, what proves it, and what to do.
package struct Diagnosis: Sendable {
  /// How everything is.
  package var health: ClusterHealth
  /// The entry that fits the cause; nil when nothing failed or none is known.
  package var fault: KnownFault?
  /// What the cause's units wrote, the lines that prove it or else the last ones.
  package var journal: [LogEntry]
  /// The end of the machine's console, for a cause that SSH cannot look into.
  package var console: [String]
  /// Why the journal could not be read.
  package var journalError: ForgeError?
  /// How to wait, if the cause is only starting or stopping.
  var wait: Remedy?

  /// What leads on; empty only for a healthy cluster.
  package var next: [Remedy] {
    guard !health.isHealthy else { return [] }
    if let obstacle = health.obstacle { return obstacle.next }
    if let fault { return fault.next }
    if let wait { return [wait] }
    if let cause = health.firstCause { return [.external(.fixNode, "fix \(cause)")] }
    let slow = health.nodes.flatMap(\.components).first {
      $0.state == .unknown && $0.codes.contains(.probeTimeout)
    }
    if let fault = slow.flatMap(KnownFaults.of) { return fault.next }
    return health.nodes.contains { $0[.machine]?.state == .unknown }
      ? [.external(.startHypervisor, "make the hypervisor reachable; see `dcosforge doctor`")]
      : [.external(.fixNode, "fix what keeps the unknown checks from running")]
  }
}

/// Reads the cluster, and looks into the first cause.
package struct Diagnose: Sendable {
  private let spec: ClusterSpec
  private var reader: HealthReader
  private let redaction: Redaction
  private let hasDeadline: Bool

  /// How long reading the journal may take.
  private static let journalTimeout = Duration.seconds(20)
  /// The newest lines of a journal that are looked through.
  private static let journalLines = 300
  private static let tornData = Problem.Kind.zooKeeperData.rawValue
  /// So many lines are shown.
  static let shownLines = 8

  /// Makes the operation; what it shows is freed of secrets.
  ///
  /// `deadline` as for ``Status``.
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

  /// While a hung service is unknown, those that depend on it would be taken for the cause.
  private func readHealth() async -> ClusterHealth {
    if hasDeadline { await reader.read() } else { await reader.readPatiently() }
  }

  /// Reads everything, unless a run has just done so, and explains the first cause.
  package func run(reusing health: ClusterHealth? = nil) async -> Diagnosis {
    await reader.connections.closing {
      if let health { await diagnosis(of: health) } else { await diagnosis(of: await readHealth()) }
    }
  }

  /// As ``run()``, and then for the first failure of other nodes, `limit` in all.
  func runOnFailingNodes(limit: Int) async -> [Diagnosis] {
    await reader.connections.closing {
      var health = await readHealth()
      // `repair` must not wait for itself.
      health.run = nil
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
      let isLooping = await explain(cause, on: node, &diagnosis)
      diagnosis.wait = wait(for: cause, isLooping: isLooping, diagnosis)
      if let wait = diagnosis.wait, diagnosis.fault?.next.first != wait {
        diagnosis.fault = diagnosis.fault?.advising(wait)
      } else if diagnosis.fault?.id == Self.tornData, spec.nodes(.master).count == 1 {
        diagnosis.fault = diagnosis.fault?.advising(.restoreBackup)
      }
      if let fault = diagnosis.fault { diagnosis.fault = await addressed(fault, to: node) }
    }
    return diagnosis
  }

  /// A restart would only begin the start again, and on a master it can end the quorum.
  private func wait(for cause: HealthCause, isLooping: Bool, _ diagnosis: Diagnosis) -> Remedy? {
    let code = diagnosis.fault?.code
    let isTransient = diagnosis.fault == nil || code.map(Startup.faults.contains) == true
    if diagnosis.health.run != nil, isTransient || code == .machineOff || code == .dockerStopped {
      return .run("events --follow", to: "let the running command finish")
    }
    let startup = isTransient ? diagnosis.health.startup(of: cause.component, on: cause.node) : nil
    return startup == .dependency || startup == .own && !isLooping ? .awaitStartup : nil
  }

  private func addressed(_ fault: KnownFault, to node: NodeSpec) async -> KnownFault {
    let identity = ClusterIdentity(spec)
    var name = node.hypervisor
    if spec.hypervisors.count > 1, let domains = try? await reader.context.hypervisors.domains() {
      name = identity.domain(of: node.name, among: domains)?.record.hypervisor ?? name
    }
    let uri = (spec.hypervisors.first { $0.name == name } ?? spec.hypervisors.first)?.uri ?? "URI"
    var fault = fault.addressed(
      to: node, domain: identity.domainName(node.name),
      uri: (try? ShellCommand.quoted(redaction.text(uri))) ?? "URI")
    fault.fix = fault.fix.advised
    fault.command = fault.command.advised
    return fault
  }

  /// Returns whether systemd keeps restarting the cause's unit.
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
      if cause.component == .ssh, own?.metadata.hasAnswered == false,
        [.loginRefused, .hostKeyChanged, .sshdStopped, .nodeSilent].contains(diagnosis.fault?.code)
      {
        diagnosis.fault = KnownFaults.named(FaultCode.firstLoginFailed.rawValue)
      }
      let text = await reader.context.hypervisors.consoleTail(
        of: own?.record, lines: Self.shownLines)
      diagnosis.console = redaction.text(text).split(whereSeparator: \.isNewline).map(String.init)
      return false
    }
    guard let check = diagnosis.health[cause] else { return false }
    let own = cause.component.units(for: node.role)
    let units = own.isEmpty ? check.units : own
    guard !units.isEmpty else { return false }
    let state = diagnosis.health.nodes.first { $0.node == node.name }
    // Whatever it logged before, a server that serves has recovered.
    if check.isStarting, state?.zooKeeper != nil { return false }
    let states = state?.inactiveUnits ?? [:]
    var looping = units.first { states[$0]?.sub == "auto-restart" }
    do throws(ForgeError) {
      let journal = try await journal(of: units, on: node)
      let proofs = journal.entries.filter { line in
        guard let fault = KnownFaults.of(cause.component, journal: line.message) else {
          return false
        }
        let isRunning = cause.component == .exhibitor && state?.runsZooKeeper == true
        if fault.id == Self.tornData { return !isRunning && !journal.predatesStart(line) }
        let isRegistering = check.codes.contains(.agentNotRegistered)
        return !(isRunning || isRegistering || check.isStarting) || !journal.predatesStart(line)
      }
      // What a program says of itself is more particular than what is seen of it from outside,
      // unless it takes several masters to see it.
      if let last = proofs.last, diagnosis.fault?.code != .replicatedLogLost {
        diagnosis.fault = KnownFaults.of(cause.component, journal: last.message)
      }
      diagnosis.journal =
        proofs.isEmpty ? journal.excerpt(limit: Self.shownLines) : proofs.suffix(Self.shownLines)
      // It may be caught in the seconds for which it runs.
      looping =
        looping
        ?? journal.restarted.sorted().first { (states[$0]?.active ?? "activating") == "activating" }
    } catch {
      diagnosis.journalError = error
    }
    if let looping { diagnosis.fault = diagnosis.fault?.inCrashLoop(of: looping, cause.component) }
    return looping != nil
  }

  private func journal(
    of units: [String], on node: NodeSpec
  ) async throws(ForgeError) -> UnitJournal {
    var request = LogRequest(units: units, lines: Self.journalLines)
    var (entries, now) = try await read(request, on: node)
    // On an agent with many tasks, systemd's remarks on them crowd out everything else.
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
    let result = try await reader.connections.run(
      .readLogs(request), on: node, timeout: Self.journalTimeout)
    let (entries, reading) = LogReport.entries(in: result.standardOutput, of: node.name)
    try reading.checkLineLimit()
    return (entries, reading.now ?? 0)
  }
}
