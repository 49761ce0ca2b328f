import Algorithms
import ForgeDCOS
package import ForgeHealth
package import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgeRedaction
import ForgeSupport

package struct StatusText: Sendable {
  private let spec: ClusterSpec
  private let health: ClusterHealth

  package init(_ spec: ClusterSpec, _ health: ClusterHealth) {
    self.spec = spec
    self.health = health
  }

  /// The most node columns in the check matrix. A larger cluster shows only unhealthy nodes.
  static let matrixLimit = 10

  /// The progress of an `up` that is creating the cluster.
  private var creationLines: [String]? {
    guard let run = health.run, health.isNew, run.command == "up" else { return nil }
    let vms = health.nodes.filter { $0.machine != .existing }
    return [
      "\(spec.name) is being created: up is running (\(run))",
      "  \(vms.count { $0.machine == .domain(.running) }) of \(vms.count) VMs are running, "
        + "\(health.nodes.count(where: \.state.isGood).of("node")) healthy; \(ensemble)",
      "  → follow it: \(AdvisedCommand.dcosforge("events --follow"))",
    ]
  }

  package var lines: [String] {
    if let brief = creationLines ?? obstacleLines { return brief + noteLines }
    let whole = [
      ensemble, masterFailure, health.survival,
      health.sampling.map { "connectivity is sampled: \($0)" },
    ].compactMap(\.self)
    return nodeTable + [""] + matrix + whole + versionMismatchLines + drift + causes + closingLines
  }

  /// The lines to print instead of the checks when an error makes their results meaningless.
  var obstacleLines: [String]? {
    health.obstacle.map(\.redacted).map { error in
      creationLines ?? ["\(spec.name): \(error.summary)"] + error.detailLines.map { "  " + $0 }
    }
  }

  private var noteLines: [String] {
    let ids = Set(health.shortWorkloads.map(\.id))
    let work = health.unfinishedWork(of: spec.name).filter { !ids.contains($0.subject) }
    let notes = SharedFailure.all(work + health.unfinishedWipes + health.notes, in: spec).flatMap {
      ["note: \($0.headline)"] + $0.detailLines.map { "  " + $0 }
    }
    return notes + ShortageText(health.shortWorkloads.compactMap(\.shortage)).lines
      + (health.workloadsError.map { ["warning: the workloads are unknown: \($0)"] } ?? [])
  }

  var closingLines: [String] {
    let note =
      health.run.map { "note: \($0.command.printable) is running (\($0))" }
      ?? (health.isNew
        ? "note: the installation is unfinished; \(dcosforge: "up") resumes it" : nil)
    let faults = health.isHealthy ? Set(health.risks.flatMap(\.codes).map(\.rawValue)) : []
    return noteLines + faults.sorted().map { "note: \(dcosforge: ["explain", $0]) has the fix" }
      + [note, "\(spec.name) is \(health.summary)"].compactMap(\.self)
  }

  /// The verdict and the root cause on one line, for a shell prompt.
  package var short: String {
    let cause = health.obstacle?.summary ?? health.firstCause?.description
    let drained = health.nodes.filter { $0.drain?.isFinished == true }.map(\.node)
    return "\(spec.name) \(health.verdict.rawValue)" + (cause.map { ": \($0)" } ?? "")
      + (health.unfinishedWipes.isEmpty ? "" : "; a wipe is unfinished")
      + (health.unfinishedWorkPhrases + health.workloadPhrases).map { "; \($0)" }.joined()
      + (drained.isEmpty ? "" : "; drained: \(drained.nodeSet)")
  }

  private var nodeTable: [String] {
    let addresses = Dictionary(uniqueKeysWithValues: spec.nodes.map { ($0.name, $0.address) })
    var table = Table(header: [
      "NODE", "ROLE", "ADDRESS", "VM", "ZOOKEEPER", "LATENCY", "HEALTH",
    ])
    for node in health.nodes {
      table.add([
        node.node.description, node.role.rawValue, addresses[node.node]?.description ?? "",
        node.machine.word, node.zooKeeper?.rawValue ?? "-", node.took?.brief ?? "-",
        node.drain.map { $0.isFinished ? "DRAINED" : "DRAINING" } ?? node.state.rawValue,
      ])
    }
    return table.lines
  }

  private var matrix: [String] {
    let shown =
      health.nodes.count <= Self.matrixLimit
      ? health.nodes : Array(health.nodes.filter { $0.state != .ok }.prefix(Self.matrixLimit))
    guard !shown.isEmpty else { return [] }
    var table = Table(header: ["CHECK"] + shown.map(\.node.description))
    for component in HealthComponent.allCases {
      let cells = shown.map { Self.cell($0[component]) }
      if cells.contains(where: { $0 != "-" }) { table.add([component.rawValue] + cells) }
    }
    let rest = health.nodes.count { $0.state != .ok } - shown.count
    let more = health.nodes.count > Self.matrixLimit && rest > 0
    return table.lines + (more ? ["and \(rest) more unhealthy"] : []) + [""]
  }

  private static func cell(_ component: ComponentHealth?) -> String {
    guard let component else { return "-" }
    if component.waitsOn != nil { return "waiting" }
    if component.isStarting, component.state == .fail { return "starting" }
    return component.state == .fail ? "FAIL" : component.state.rawValue.lowercased()
  }

  private var ensemble: String { "zookeeper: \(health.zooKeeperSummary)" }

  var masterFailure: String? {
    guard health.verdict == .healthy || health.verdict == .degraded else { return nil }
    return "master failure: "
      + (health.singlePointOfFailure(of: spec).map { "not tolerated: \($0)" } ?? "tolerated")
  }

  /// The nodes' DC/OS versions, if they differ from each other or from the cluster file. That
  /// happens before an upgrade, during one, and after one that missed some nodes.
  private var versionMismatchLines: [String] {
    let nodes = Dictionary(grouping: health.nodes.filter { $0.release != nil }) { $0.release ?? "" }
    let wanted = spec.dcos.version.description
    let isAsWanted = nodes.keys.allSatisfy { $0.hasPrefix("\(wanted) ") }
    guard nodes.count > 1 || !isAsWanted else { return [] }
    let command = health.drift.isEmpty && spec.imported == nil ? "up" : "plan"
    return ["DC/OS version or configuration mismatch; run \(dcosforge: [command]):"]
      + nodes.sorted { $0.key < $1.key }.map { release, nodes in
        "  \(release): \(nodes.map(\.node.description).joined(separator: ", "))"
      } + (isAsWanted ? [] : ["  \(wanted): in the cluster file"])
  }

  /// The changes that were made to the cluster outside dcosforge.
  var drift: [String] {
    var lines = Self.short(
      health.drift.flatMap { drift in drift.changes.map { "  \($0) on \(drift.nodes.brief)" } })
    if !health.unlistedAgents.isEmpty {
      lines.append("  agents that the cluster file lacks: \(health.unlistedAgents.brief)")
    }
    return lines.isEmpty
      ? [] : ["drift: changed outside dcosforge; to keep it, \(spec.driftAdvice):"] + lines
  }

  private var causes: [String] {
    var cause: [String] = []
    var own: [Finding] = []
    var others: [Finding] = []
    var waiting: [(cause: HealthCause, part: HealthCause)] = []
    for node in health.nodes {
      var unsure: [ComponentHealth] = []
      for part in node.components where part.state > .ignored {
        let place = HealthCause(node: node.node, component: part.component)
        if let cause = part.waitsOn {
          waiting.append((cause, place))
        } else if health.firstCause == place {
          cause = ["cause    \(place): \(part.evidence)"]
        } else if part.state == .fail {
          own.append(("fault    \(part.component.rawValue)", node.node, part.evidence))
        } else {
          unsure.append(part)
        }
      }
      others += unsure.gathered(by: \.evidence).map { same -> Finding in
        let label =
          (same[0].state == .warn ? "warning  " : "unknown  ") + same[0].component.rawValue
        let more = same.count > 1 ? " (and \(same.count - 1) more checks)" : ""
        return (label, node.node, same[0].evidence + more)
      }
    }
    let ignored = health.ignoredFindings.map { "ignored  \($0)" }
    let lines =
      cause + folded(own) + Self.waitLines(waiting) + Self.short(folded(others))
      + Self.short(ignored)
    return lines.isEmpty ? [""] : [""] + lines + [""]
  }

  private typealias Finding = (label: String, node: NodeName, text: String)

  private func folded(_ findings: [Finding]) -> [String] {
    findings.gathered(by: \.label).flatMap { same in
      spec.folded(same.map { ($0.node, $0.text) }).map { nodes, text in
        "\(same[0].label) on \(nodes.nodeSet): \(text)"
      }
    }
  }

  /// Returns one line per failure that blocks other checks. Failures of the same check that block
  /// only their own nodes share a line.
  private static func waitLines(_ waiting: [(cause: HealthCause, part: HealthCause)]) -> [String] {
    waiting.gathered(by: \.cause).gathered { waits -> String in
      let cause = waits[0].cause
      return waits.allSatisfy { $0.part.node == cause.node }
        ? cause.component.rawValue : cause.description
    }.map { same in
      let waits = same.flatMap(\.self)
      let parts =
        same.count == 1
        ? waits.map(\.part.description)
        : waits.map(\.part.component.rawValue).uniqued(on: \.self)
      return "blocked  by \(waits[0].cause.component.rawValue) on "
        + "\(waits.map(\.cause.node).nodeSet): \(parts.prefix(6).joined(separator: ", "))"
        + (parts.count > 6 ? " and \(parts.count - 6) more" : "")
    }.sorted()
  }

  private static func short(_ lines: [String]) -> [String] {
    lines.count <= 20 ? lines : lines.prefix(20) + ["and \(lines.count - 20) more"]
  }
}
