import ForgeClusterAccess
package import ForgeEngine
package import ForgeRedaction
import ForgeDCOS
package import ForgeNodeProtocol
package import ForgeModel
import ForgePlanning
import ForgePorts
package import ForgeHealth
import ForgeEvents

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
}

/// Reads the cluster, and looks into the first cause.
package struct Diagnose: Sendable {
  private let spec: ClusterSpec
  private var reader: HealthReader
  private let redaction: Redaction

  /// The options that select the cluster, for the commands that are advised; each after a blank.
  package var options = ""

  /// How long reading the journal may take.
  private static let journalTimeout = Duration.seconds(20)
  /// The newest lines of a journal that are looked through.
  private static let journalLines = 300
  /// So many lines are shown.
  static let shownLines = 8

  /// Makes the operation; what it shows is freed of secrets.
  ///
  /// `deadline` as for ``Status``.
  package init(
    _ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext,
    deadline: Duration? = nil, redaction: Redaction
  ) {
    self.spec = spec
    self.redaction = redaction
    reader = HealthReader(spec, keys: keys, context: context, nodeTimeout: deadline)
    reader.pingsPeers = true
  }

  /// Reads everything and explains the first cause.
  package func run() async -> Diagnosis {
    await reader.connections.closing {
      let health = await reader.read()
      var diagnosis = Diagnosis(health: health, fault: nil, journal: [], console: [])
      if let cause = health.firstCause, let node = spec.node(cause.node) {
        await explain(cause, on: node, &diagnosis)
        if let fault = diagnosis.fault { diagnosis.fault = await addressed(fault, to: node) }
      }
      return diagnosis
    }
  }

  private func addressed(_ fault: KnownFault, to node: NodeSpec) async -> KnownFault {
    let identity = ClusterIdentity(spec)
    var name = node.hypervisor
    if spec.hypervisors.count > 1, let domains = try? await reader.context.hypervisors.domains() {
      name = identity.domain(of: node.name, among: domains)?.record.hypervisor ?? name
    }
    let uri = (spec.hypervisors.first { $0.name == name } ?? spec.hypervisors.first)?.uri ?? "URI"
    return fault.addressed(
      to: node, domain: identity.domainName(node.name),
      uri: (try? ShellCommand.quoted(redaction.text(uri))) ?? "URI", options: options)
  }

  private func explain(
    _ cause: HealthCause, on node: NodeSpec, _ diagnosis: inout Diagnosis
  ) async {
    diagnosis.fault = diagnosis.health[cause].flatMap(KnownFaults.of)
    guard cause.component > .ssh else {
      let domains = try? await reader.context.hypervisors.domains()
      let own = ClusterIdentity(spec).domain(of: node.name, among: domains ?? [])
      let text = await reader.context.hypervisors.consoleTail(
        of: own?.record, lines: Self.shownLines)
      diagnosis.console = redaction.text(text).split(whereSeparator: \.isNewline).map(String.init)
      return
    }
    let units = cause.component.units(for: node.role)
    guard !units.isEmpty else { return }
    do throws(ForgeError) {
      let entries = try await journal(of: units, on: node)
      let proofs = entries.filter { KnownFaults.of(cause.component, journal: $0.message) != nil }
      // What a program says of itself is more particular than what is seen of it from outside.
      if let last = proofs.last {
        diagnosis.fault = KnownFaults.of(cause.component, journal: last.message)
      }
      diagnosis.journal = (proofs.isEmpty ? entries : proofs).suffix(Self.shownLines)
    } catch {
      diagnosis.journalError = error
    }
  }

  private func journal(
    of units: [String], on node: NodeSpec
  ) async throws(ForgeError) -> [LogEntry] {
    let request = LogRequest(units: units, lines: Self.journalLines)
    let result = try await reader.connections.run(
      .readLogs(request), on: node, timeout: Self.journalTimeout)
    let (entries, reading) = LogReport.entries(in: result.standardOutput, of: node.name)
    try reading.checkLineLimit()
    var redactor = LogRedactor(redaction)
    return Self.sinceLastStart(redactor.redacted(entries), now: reading.now ?? 0)
  }

  /// Leaves out what a unit wrote before systemd last said that it had started: that is over.
  ///
  /// A start of the last minute does not count, as the unit may fail again as it did before. `now`
  /// is the node's clock in seconds.
  private static func sinceLastStart(_ entries: [LogEntry], now: Int64) -> [LogEntry] {
    var starts: [String: Int64] = [:]
    for entry in entries where entry.pid == 1 && entry.message.hasPrefix("Started ") {
      if entry.microseconds / 1_000_000 <= now - 60 { starts[entry.unit] = entry.microseconds }
    }
    return entries.filter { $0.microseconds >= starts[$0.unit] ?? .min }
  }
}
