package import ForgeModel

extension FactsReport: TaskReport {
  private struct NodeRecord: Codable, Hashable {
    static let kind = "node"

    var hostname: String
    /// The version, installer and configuration that DC/OS was installed from, as `NAME VALUE`
    /// lines.
    var installed: String
  }

  private struct TimeRecord: Codable, Hashable {
    static let kind = "time"

    var set: Bool
  }

  private struct ScriptRecord: Codable, Hashable {
    static let kind = "script"

    var digest: String
  }

  private struct StaleRecord: Codable {
    static let kind = "stale"

    var unit: String
  }

  private struct RebuildRecord: Codable, Hashable {
    static let kind = "rebuild"

    var state: RebuildState
  }

  struct FenceRecord: Codable {
    static let kind = "fence"

    var unit = "dcos-exhibitor.service"
  }

  private struct BootstrapRecord: Codable, Hashable {
    static let kind = "bootstrap"

    var generated: String
    var served: String
  }

  /// A master's active DC/OS version, and since when it can take part in leader elections.
  package struct MasterRecord: Codable, Hashable, Sendable {
    static let kind = "master"

    package var release: String
    /// The time at which the version became active.
    @InRange<NodeNumbers.EpochSeconds> package var activated: Int64
    /// The time since which all services that elect a leader have run, or 0 while one does not.
    @InRange<NodeNumbers.EpochSeconds> package var electing: Int64

    package init(release: String, activated: Int64, electing: Int64) {
      self.release = release
      self.activated = activated
      self.electing = electing
    }
  }

  /// The identity of a machine that dcosforge did not create, and what runs on it before DC/OS.
  package struct MachineRecord: Codable, Hashable, Sendable {
    static let kind = "machine"

    /// The content of `/etc/machine-id`.
    package var id: String
    /// The cluster and node to which `adopt` assigned the machine, or empty before adoption.
    package var claim: String
    /// The names of the running containers, one per line.
    package var containers = ""
    /// The output of `ss -lntup`.
    package var sockets = ""
    /// Whether the machine has DC/OS Enterprise. `provider` is the cloud provider whose template
    /// created the machine, and is empty on premises.
    package var isEnterprise: Bool?
    package var provider: String?

    package init(id: String, claim: String) {
      self.id = id
      self.claim = claim
    }
  }

  private static let installation = "dcos"

  package init(_ report: NodeReport, on node: NodeName) throws(ForgeError) {
    let name = node.description
    let bootstrap = report.records(BootstrapRecord.kind, as: BootstrapRecord.self).last
    let own: NodeRecord = try report.record(NodeRecord.kind)
    let time: TimeRecord = try report.record(TimeRecord.kind)
    let dcos: InstallationRecord = try report.record(Self.installation)
    self.init(
      hostname: own.hostname,
      prerequisites: report.records(PrerequisiteRecord.kind),
      clock: report.records(ClockRecord.kind, as: ClockRecord.self).last,
      isTimeSet: time.set,
      dcos: try dcos.state(on: name),
      installedFrom: own.installed.isEmpty ? nil : own.installed,
      generated: bootstrap.flatMap { $0.generated.isEmpty ? nil : $0.generated },
      served: bootstrap.flatMap { ServedFiles(listing: $0.served) })
    release = dcos.release.flatMap { DCOSVersion($0) }
    scripts = Set(report.records(ScriptRecord.kind, as: ScriptRecord.self).map(\.digest))
    let stale = report.records(StaleRecord.kind, as: StaleRecord.self).map(\.unit)
    staleUnits = Preparation.siteUnits.filter(stale.contains)
    keys = report.records(KeysReport.kind, as: KeysReport.self).last
    resolvers = report.records(ResolversReport.kind, as: ResolversReport.self).last
    machine = report.records(MachineRecord.kind, as: MachineRecord.self).last
    filter =
      report.records(FilterReport.kind, as: FilterReport.self).last
      ?? FilterReport(.unloaded, isInUse: false)
    active = ActiveConfiguration(report)
    attributes = report.records(AttributeRecord.kind, as: AttributeRecord.self).last
    rebuild = report.records(RebuildRecord.kind, as: RebuildRecord.self).last?.state
    isFenced = !report.records(FenceRecord.kind, as: FenceRecord.self).isEmpty
    restoring = UnfinishedRestore(report)
    master = report.records(MasterRecord.kind, as: MasterRecord.self).last
  }

  package static func text(_ facts: Self) -> String {
    var installation: InstallationRecord =
      switch facts.dcos {
      case .absent: InstallationRecord(state: "absent")
      case .installing: InstallationRecord(state: "installing")
      case .installed(let role):
        InstallationRecord(state: "installed", roles: role.installerArgument ?? "")
      case .broken(let why): InstallationRecord(state: "broken", detail: why)
      }
    installation.release = facts.release?.description
    let node = NodeRecord(hostname: facts.hostname, installed: facts.installedFrom ?? "")
    let bootstrap = BootstrapRecord(
      generated: facts.generated ?? "", served: facts.served?.listing ?? "")
    var own = NodeReport.line(NodeRecord.kind, node)
    if let machine = facts.machine { own += NodeReport.line(MachineRecord.kind, machine) }
    if let keys = facts.keys { own += NodeReport.line(KeysReport.kind, keys) }
    if let servers = facts.resolvers { own += NodeReport.line(ResolversReport.kind, servers) }
    if let filter = facts.filter { own += NodeReport.line(FilterReport.kind, filter) }
    for digest in facts.scripts.sorted() {
      own += NodeReport.line(ScriptRecord.kind, ScriptRecord(digest: digest))
    }
    own += facts.staleUnits.map { NodeReport.line(StaleRecord.kind, StaleRecord(unit: $0)) }
      .joined()
    if let state = facts.rebuild {
      own += NodeReport.line(RebuildRecord.kind, RebuildRecord(state: state))
    }
    if facts.isFenced { own += NodeReport.line(FenceRecord.kind, FenceRecord()) }
    own += (facts.restoring?.text ?? "") + (facts.active?.text ?? "")
    if let record = facts.attributes { own += NodeReport.line(AttributeRecord.kind, record) }
    return own
      + NodeReport.line(Self.installation, installation)
      + (facts.master.map { NodeReport.line(MasterRecord.kind, $0) } ?? "")
      + facts.prerequisites.map { NodeReport.line(PrerequisiteRecord.kind, $0) }.joined()
      + (facts.clock.map { NodeReport.line(ClockRecord.kind, $0) } ?? "")
      + NodeReport.line(TimeRecord.kind, TimeRecord(set: facts.isTimeSet))
      + NodeReport.line(BootstrapRecord.kind, bootstrap) + NodeReport.end
  }
}

extension InstallationRecord {
  func state(on node: String) throws(ForgeError) -> DCOSState {
    switch state {
    case "absent": return .absent
    case "installing": return .installing
    case "broken": return .broken(detail)
    case "installed":
      let role = NodeRole.allCases.first { $0.installerArgument == roles }
      return role.map(DCOSState.installed)
        ?? .broken("setup has finished, but with the roles '\(roles)'")
    default:
      throw ForgeError(
        .internalFault, "unknown DC/OS state", on: node, observed: state, disposition: .final)
    }
  }
}
