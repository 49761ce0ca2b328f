import Foundation
import Testing

@testable import ForgeEngine
@testable import ForgeLibvirtXML
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests that this version finishes or undoes what an interrupted run of 0.5.0 has left.
///
/// The recordings in `Recorded/2680083/` come from commit 02efed3a, whose sources differ from those
/// of 2680083 only in the version number. Later code cannot make them again.
///
/// - `interrupted/`: a temporary test in that commit ran real workflows in its simulation, and
///   killed each with `Simulation.run(killAtChanges:)`. It let 15 minutes pass, so that the nodes
///   ended what they had begun, and wrote down the domains, volumes, guests and generations. A
///   file's `history` says what happened before its `command`. `installed.json` is the cluster
///   before any interruption. The keys and the installer are those of `Samples`.
/// - `metadata-combinations.txt`: the simulated hypervisor noted each metadata element that was
///   written to a domain or a pool, in those workflows, in `DriveFailureTests` and in 400 seeds of
///   `RandomOperatorTests`. The file has the first element, without its children, for each
///   combination of place, role, `answered`, `prepares-layer`, `proved` and `pending`, and of the
///   presence of `awaits-snapshot`, `kept-disks` and `volumes-of`.
@Suite(.limited(.cpu)) struct InterruptedRunTests {
  /// The words that 0.5.0 can write in `pending`.
  private static let pendingStates = [
    "installation", "disks", "new-disks", "reactivation", "rejoin", "verification", "superseded",
    "replacement", "wiping", "missing-disk", "gone", "masters-stay", "blank", "uninstalled",
    "reimage", "recovery", "trial",
  ]
  private static let allMarks = Set(
    pendingStates + ["answered", "prepares-layer", "proved", "awaits-snapshot"])

  /// The runs that only their own command may finish, each with a word of that command.
  private static let refusedByUp = [
    "snapshot-restore": "restore", "repair-lost-data-disk-of-master": "--replace-missing-disks",
  ]

  /// Returns the pending states of a metadata element, and its other attributes of unfinished work.
  private static func marks(in xml: String) throws -> Set<String> {
    let root = try #require(XMLTree(xml))
    let isSet = [
      "answered": root["answered"] == "no", "proved": root["proved"] == "no",
      "prepares-layer": root["prepares-layer"] == "yes",
      "awaits-snapshot": root["awaits-snapshot"] != nil,
    ]
    return Set(isSet.filter(\.value).keys)
      .union(root["pending"]?.split(separator: " ").map(String.init) ?? [])
  }

  private static func combinations() throws -> [String] {
    String(decoding: try Release.v050.bytes("metadata-combinations.txt"), as: UTF8.self)
      .split(separator: "\n").map { String($0.drop { $0 != "<" }) }
  }

  private static func elements(of run: InterruptedRun) -> [String] {
    let copies = run.volumes.filter { $0.key.hasSuffix(".xml") }.compactMap(\.value.content)
    return (run.domains.values.map(\.mark) + copies).map { $0.joined(separator: "\n") }
  }

  private func expectWrittenBackUnchanged(_ xml: String) throws {
    // libvirt adds the namespace to a domain's element.
    let plain = xml.replacing(/(<\/?)dcosforge:/) { $0.1 }.replacing(
      /\ xmlns:\w+="[^"]*"/, with: "")
    let written = DomainXML.metadataXML(try InterruptedRun.metadata(in: xml))
    let expected = try #require(XMLTree(plain))
    #expect(XMLTree(written) == expected, "\(xml)")
  }

  private func expectFinished(_ cluster: InterruptedCluster) throws {
    let plan = try cluster.bench.plan()
    #expect(plan.refusals == [] && !plan.hasChanges, "\(plan.steps.map(\.id))")
    let world = cluster.bench.cluster.state
    let held = cluster.bench.spec.members.compactMap { world.node($0.name) }
      .flatMap(\.residentVolumes)
    let isVolumeAway = world.marathon.residents.values.contains { !held.contains($0.volume) }
    let problems = try #require(try cluster.problems())
    #expect(problems.filter { !(isVolumeAway && $0.kind == .persistentVolumeLost) } == [])
    for node in cluster.bench.spec.members {
      #expect(try cluster.bench.node("\(node.name)").isSettled, "\(node.name)")
    }
    for domain in cluster.bench.cluster.state.domains.values.map(\.record) {
      let xml = DomainXML.metadataXML(try #require(domain.metadata))
      #expect(try Self.marks(in: xml) == [], "\(domain.name)")
    }
    #expect(cluster.lostDisks.subtracting(cluster.announcedDisks) == [])
  }

  private func expectUndone(_ cluster: InterruptedCluster) throws {
    try cluster.up().check()
    try expectFinished(cluster)
    #expect(cluster.generations == [1] && cluster.hasAppData)
    #expect(cluster.lostDisks.allSatisfy { $0.fileName.contains(/^\w+-2-/) })
  }

  @Test func everyMarkOfUnfinishedWorkIsInARecordedRunAndInARecordedCombination() throws {
    let runs = try InterruptedRun.names.map(InterruptedRun.named).flatMap(Self.elements)
    for elements in [runs, try Self.combinations()] {
      let recorded = Set(try Set(elements).flatMap(Self.marks))
      #expect(recorded.symmetricDifference(Self.allMarks) == [])
    }
  }

  @Test func everyRecordedCombinationIsWrittenBackWithTheSameAttributes() throws {
    for xml in try Self.combinations() { try expectWrittenBackUnchanged(xml) }
  }

  @Test func metadataOfEveryRecordedRunIsWrittenBackWhole() throws {
    let runs = try InterruptedRun.names.map(InterruptedRun.named)
    for xml in Set(runs.flatMap(Self.elements)) { try expectWrittenBackUnchanged(xml) }
  }

  @Test(arguments: TestSize.every(9, of: InterruptedRun.names.filter { refusedByUp[$0] == nil }))
  func upFinishesTheRunAndErasesOnlyASystemDiskThatTheOperatorHadGivenUp(_ name: String) throws {
    let cluster = try InterruptedCluster(name)
    let hadAppData = cluster.hasAppData
    try cluster.up().check()
    try expectFinished(cluster)
    let givenUp = try cluster.recording.domains.values.filter {
      try Self.marks(in: $0.mark.joined(separator: "\n")).contains("reimage")
    }
    #expect(Set(cluster.lostDisks.map(\.fileName)).subtracting(givenUp.map(\.disk)) == [])
    #expect(cluster.hasAppData == hadAppData)
  }

  @Test(
    arguments: TestSize.every(
      9, of: InterruptedRun.names.filter { $0.contains(/^(wipe|keep|repair|undo|snap)/) }))
  func repeatedCommandFinishesTheRunAndErasesOnlyDisksOfTheNodesThatItNames(_ name: String) throws {
    let cluster = try InterruptedCluster(name)
    try cluster.repeatCommand()
    try cluster.up().check()
    try expectFinished(cluster)
    let owners = cluster.lostDisks.map { Samples.name(String($0.fileName.prefix { $0 != "-" })) }
    #expect(Set(owners).subtracting(cluster.namedNodes) == [])
  }

  @Test(arguments: refusedByUp.keys.sorted())
  func upIsRefusedAndAdvisesTheCommandThatWasInterrupted(_ name: String) throws {
    let cluster = try InterruptedCluster(name)
    let error = try #require(throws: ForgeError.self) { try cluster.up() }
    let word = try #require(Self.refusedByUp[name])
    #expect(error.category == .refused && error.advice.contains(word), "\(error.advice)")
    #expect(cluster.lostDisks == [])
  }

  @Test(
    arguments: TestSize.every(
      5,
      of: [
        "keep-data-disks-agreed", "undo-master", "wipe-agent-building-layer",
        "wipe-agent-committed",
        "wipe-agent-drained", "wipe-agent-marking-gone", "wipe-agent-new-vm", "wipe-all-last-vms",
        "wipe-master-building-layer", "wipe-master-committed", "wipe-masters-committed",
        "wipe-masters-new-vms", "wipe-masters-uncommitted",
      ]))
  func undoReturnsTheNodesToTheirOldDisks(_ name: String) throws {
    let cluster = try InterruptedCluster(name)
    try cluster.undo().check()
    try expectUndone(cluster)
  }

  @Test func undoOfAWipeThatBeganDuringAReimageKeepsTheSystemDisk() throws {
    let cluster = try InterruptedCluster("wipe-over-keep-data-disks")
    try cluster.undo().check()
    try expectUndone(cluster)
  }

  @Test func undoReturnsAnAgentThatWasMarkedGoneToItsFilesWithAWarning() throws {
    let cluster = try InterruptedCluster("wipe-agent-gone")
    let warnings = try cluster.bench.plan(cluster.undoRequest).warnings
    #expect(warnings.contains { $0.contains("a1 was marked gone") })
    let report = try cluster.undo()
    #expect(report.status == .success && report.plan.goneAgents == [Samples.name("a1")])
    #expect(try cluster.generations == [1] && cluster.bench.node("a1").residentVolumes.count == 1)
    #expect(cluster.lostDisks.subtracting(cluster.announcedDisks) == [] && cluster.hasAppData)
  }

  @Test(arguments: [
    ("keep-data-disks-checkpoint-saved", "has no earlier system disk"),
    ("keep-data-disks-new-vm", "has no earlier system disk"),
    ("wipe-missing-disk", "has no earlier system disk"),
    ("wipe-agent-joined", "would not rejoin the cluster"),
    ("wipe-master-joined", "has joined the other masters"),
  ])
  func undoThatComesTooLateIsRefusedAndChangesNothing(_ name: String, summary: String) throws {
    let cluster = try InterruptedCluster(name)
    let changes = cluster.bench.cluster.state.changes
    let error = try #require(throws: ForgeError.self) { try cluster.undo() }
    #expect(error.category == .refused && error.summary.contains(summary), "\(error)")
    #expect(cluster.bench.cluster.state.changes == changes)
  }
}

/// A recorded run in the simulation, with an operator who passes `--yes`.
private struct InterruptedCluster {
  let recording: InterruptedRun
  let bench: Bench
  private let delegate: UnattendedDelegate

  init(_ name: String) throws {
    recording = try InterruptedRun.named(name)
    bench = try recording.bench()
    delegate = UnattendedDelegate(ring: bench.ring)
  }

  private var words: [String] { recording.command.split(separator: " ").map(String.init) }

  var namedNodes: [NodeName] {
    bench.spec.nodes.map(\.name).filter { words.contains("--all") || words.contains("\($0)") }
  }

  /// The generations of the named nodes in the state directory.
  var generations: Set<Int> { Set(namedNodes.compactMap { bench.ring.all.hosts[$0]?.generation }) }

  /// The deleted volumes among the recorded data disks, and the system disks that had DC/OS.
  var lostDisks: Set<String> {
    let system = recording.guests.filter { $0.value.installed ?? $0.value.generated != nil }
    let data = recording.volumes.filter { $0.value.files != nil }
    return Set(Array(system.keys) + data.keys).intersection(bench.objects(of: "delete-volume"))
  }

  /// The disks that a plan has shown as erased.
  var announcedDisks: [String] {
    delegate.shown.withLock { $0.compactMap(\.erasedDisk) }.map {
      SimulatedWorld.volume($0.name, in: $0.pool, on: $0.hypervisor)
    }
  }

  /// Whether some disk has what the recorded app wrote to its persistent volume.
  var hasAppData: Bool {
    let world = bench.cluster.state
    let running = world.nodes.filter(\.isUp).map(\.files)
    let stored = world.pools.values.flatMap(\.volumes.values).compactMap(\.fileSystem?.files)
    return (running + stored).contains { $0.values.contains(.bytes(Array("rows".utf8))) }
  }

  @discardableResult
  private func run<Value: Sendable>(
    _ body:
      @escaping @Sendable (WantedCluster, ForgeContext, UnattendedDelegate) async throws ->
      Value
  ) throws -> Value {
    try Simulation.run(on: bench.cluster) { [wanted = bench.wanted, delegate] in
      try await body(wanted, $0.context(of: wanted.spec), delegate)
    }.value
  }

  private func run(_ action: Request.Action) throws -> RunReport {
    let request = Request(action, force: words.contains("--force") && action != .up())
    return try run { try await Workflow(request, $0, context: $1).run(delegate: $2) }
  }

  func up() throws -> RunReport { try run(.up()) }

  var undoRequest: Request { Request(.undoWipe(namedNodes)) }

  func undo() throws -> RunReport {
    let request = undoRequest
    return try run { try await Workflow(request, $0, context: $1).run(delegate: $2) }
  }

  func problems() throws -> [Problem]? {
    try run { wanted, context, _ in try await Repair(wanted, context: context).problems() }
  }

  func repeatCommand() throws {
    let (words, nodes) = (words, namedNodes)
    switch words[0] {
    case "wipe" where words.contains("--undo"): try undo().check()
    case "wipe" where words.contains("--keep-data-disks"): try run(.systemDiskWipe(nodes)).check()
    case "wipe":
      let rejoins = words.contains("--rejoin")
      try run(.wipe(nodes, rejoins ? .cluster(until: .health) : .machines(of: nodes))).check()
    case "repair":
      try run {
        try await Repair($0, context: $1, replacesMissingDisks: true).run(delegate: $2)?.check()
      }
    case "snapshot":
      try run {
        try await Snapshots($0.spec, keys: $0.keys, context: $1).restore(words[2], delegate: $2)
      }
    default: Issue.record("cannot repeat \(words)")
    }
  }
}
