import Testing

@testable import ForgeModel
@testable import ForgeTestSamples

/// Tests of every event in every state of a VM's lifecycle.
@Suite struct VMLifecycleTests {
  private typealias Event = VMLifecycle.Event

  private static let drain = DrainRecord(since: "then", reason: "", isFinished: false)
  private static let patch = PatchRecord(digest: "ab", time: 1, isDone: false)
  private static let events: [Event] = [
    .loggedIn, .installerStarted, .installed, .quorumVerified, .trialDue, .trialPassed, .healthy,
    .resized, .rejoined, .disksGrown, .disksSetUp, .drained, .reactivated, .markedGone,
    .volumesListed(owners: ["/db"]), .replacementAgreed(.init(), volumeOwners: nil),
    .replacementCanceled, .systemDiskWipeAgreed(dataDisks: ["all"], savesCheckpoint: true),
    .systemDiskWipeAgreed(dataDisks: ["all"], savesCheckpoint: false), .checkpointSaved,
    .systemDiskReplaced, .recovered, .checkpointDiscarded, .systemDiskWipeCanceled,
    .restoreBegun(snapshot: "a"), .restoreAbandoned(snapshot: "a"),
    .restoreAbandoned(snapshot: "b"), .superseded, .keptOut(drain), .emptied, .takenBack,
    .patchBegun(patch), .patched, .patchEnded, .hostKeyOffered(line: "next"), .hostKeySettled,
  ]

  /// One row of the table. A letter stands for a stage, and `x` for an event that is not allowed.
  private struct Row {
    /// The result for `b`uildingLayer, `f`irstBoot, in`s`talling, `i`nstalled and s`u`perseded.
    var setup = "bfsix"
    /// The result for no reimage, `a`greed, `e`rasing and `r`ecovering.
    var systemDiskWipe = "-aer"
    /// The result for no work on the disks, `s`etUp and `r`eplaceLost.
    var disks = "-sr"
    /// The result without and with a `r`eplacement.
    var replacement = "-r"
    /// The result without and with the awaited snapshot `a`.
    var snapshot = "-a"
    var sets: Set<VMLifecycle.Mark> = []
    var clears: Set<VMLifecycle.Mark> = []
  }

  /// The switch is exhaustive, so a new event does not compile until it has a row.
  private func row(_ event: Event) -> Row {
    let all = Set(VMLifecycle.Mark.allCases)
    return switch event {
    case .loggedIn: Row(setup: "xssix", clears: [.verification])
    case .installerStarted: Row(setup: "xssix", clears: [.blank])
    case .installed: Row(setup: "xiiix")
    case .quorumVerified: Row(clears: [.quorum])
    case .trialDue: Row(sets: [.trial])
    case .trialPassed: Row(clears: [.trial])
    case .healthy: Row(clears: [.rejoin, .gone])
    case .resized: Row(sets: [.rejoin])
    case .rejoined: Row(clears: [.rejoin])
    case .disksGrown: Row(disks: "ssr")
    case .disksSetUp: Row(disks: "---")
    case .drained: Row(sets: [.reactivation])
    case .reactivated: Row(clears: [.reactivation])
    case .markedGone: Row(sets: [.gone], clears: [.reactivation])
    case .takenBack: Row(sets: [.reactivation])
    case .volumesListed, .keptOut, .emptied, .patchBegun, .patched, .patchEnded, .hostKeyOffered,
      .hostKeySettled:
      Row()
    case .replacementAgreed: Row(replacement: "rr")
    case .replacementCanceled: Row(replacement: "--")
    case .systemDiskWipeAgreed(_, true):
      Row(setup: "xfsix", systemDiskWipe: "aaea", replacement: "--")
    case .systemDiskWipeAgreed(_, false):
      Row(setup: "xfsix", systemDiskWipe: "eeee", replacement: "--")
    case .checkpointSaved: Row(systemDiskWipe: "xeex")
    case .systemDiskReplaced:
      Row(
        setup: "xfffx", systemDiskWipe: "xxrr", disks: "ssr", replacement: "--", snapshot: "--",
        clears: all.subtracting([.blank, .quorum, .rejoin]))
    case .recovered: Row(systemDiskWipe: "-xx-")
    case .checkpointDiscarded: Row(systemDiskWipe: "-aax")
    case .systemDiskWipeCanceled: Row(systemDiskWipe: "--xx")
    case .restoreBegun: Row(snapshot: "aa")
    case .restoreAbandoned(let name): Row(snapshot: name == "a" ? "--" : "-a")
    case .superseded:
      Row(
        setup: "xxuuu", systemDiskWipe: "----", disks: "---", replacement: "--",
        clears: all.subtracting([.quorum]))
    }
  }

  private func letters(of state: VMLifecycle) -> [Character] {
    let setups: [VMLifecycle.Setup: Character] = [
      .buildingLayer: "b", .firstBoot: "f", .installing: "s", .installed: "i", .superseded: "u",
    ]
    let stages: [VMLifecycle.SystemDiskWipe?: Character] = [
      .agreed: "a", .erasing: "e", .recovering: "r",
    ]
    let work: [VMLifecycle.DiskWork?: Character] = [.setUp: "s", .replaceLost: "r"]
    return [
      setups[state.setup], stages[state.systemDiskWipe], work[state.disks],
      state.replacement.map { _ in "r" }, state.awaitedSnapshot?.first,
    ].map { $0 ?? "-" }
  }

  @Test(arguments: events)
  private func eventChangesEachStateAsItsRowSays(_ event: Event) {
    let row = row(event)
    let columns = zip(
      ["bfsiu", "-aer", "-sr", "-r", "-a"],
      [row.setup, row.systemDiskWipe, row.disks, row.replacement, row.snapshot]
    ).map { Dictionary(uniqueKeysWithValues: zip($0, $1)) }
    let wrong = Samples.lifecycles.first { state in
      let expected = zip(letters(of: state), columns).compactMap { $1[$0] }
      guard let next = state.applying(event) else { return !expected.contains("x") }
      return letters(of: next) != expected
        || next.marks != state.marks.union(row.sets).subtracting(row.clears)
    }
    #expect(wrong == nil)
  }

  @Test(arguments: events)
  private func eventLeadsOnlyToStatesThatCanBeStoredAndMayBeRepeated(_ event: Event) {
    let wrong = Samples.lifecycles.compactMap { $0.applying(event) }.first { next in
      let stored = VMLifecycle(
        next.setup, systemDiskWipe: next.systemDiskWipe, replacement: next.replacement,
        disks: next.disks,
        marks: next.marks)
      return stored == nil || next.applying(event) != next
    }
    #expect(wrong == nil)
  }

  /// Without the serial numbers, the next run would format the data disks.
  @Test(arguments: events)
  private func dataDisksStayProtectedUntilTheirSetUpAndTheReimageHaveEnded(_ event: Event) {
    let wrong = Samples.lifecycles.first { state in
      guard let next = state.applying(event) else { return false }
      guard next.disks != nil || next.systemDiskWipe != nil else { return next.keptSerials != [] }
      if case .systemDiskWipeAgreed = event, state.disks == nil {
        return next.keptSerials != ["all"]
      }
      return next.keptSerials != state.keptSerials
    }
    #expect(wrong == nil)
  }

  private static var busy: VMMetadata {
    var metadata = Self.blank
    metadata.reset(systemDiskWipe: .erasing)
    for event in [Event.keptOut(drain), .patchBegun(patch), .hostKeyOffered(line: "next")] {
      metadata.record(event)
    }
    (metadata.agentID, metadata.replacedDisk, metadata.userKeys) = ("S1", "old", ["key"])
    metadata.parts = [.hostKey: "old", .image: "old", .resolvers: "old", .memory: "old"]
    return metadata
  }

  private static let blank = VMMetadata(
    cluster: "c", node: Samples.name("a"), role: .agent, address: Samples.address("10.1.1.13"),
    generation: 1, parts: [:])

  @Test(arguments: events)
  private func onlyItsOwnEventsAndTheLossOfItsDiskEndADrainAPatchOrAHostKey(_ event: Event) {
    guard let next = Self.busy.lifecycle.applying(event) else { return }
    let diskEvents = [Event.superseded, .systemDiskReplaced]
    #expect((next.drain == nil) == [.superseded, .takenBack].contains(event))
    #expect((next.patch == nil) == (diskEvents + [.patchEnded]).contains(event))
    #expect((next.nextHostKey == nil) == (diskEvents + [.hostKeySettled]).contains(event))
    #expect((next.drain?.isFinished == true) == (event == .emptied))
    #expect((next.patch?.isDone == true) == (event == .patched))
  }

  @Test(arguments: [VMMetadata.KeptDisks.none, .data, .all])
  func newDefinitionInheritsWhatIsOnTheDisksThatItKeeps(_ disks: VMMetadata.KeptDisks) {
    var new = Self.blank
    new.parts = Self.busy.parts.mapValues { _ in "new" }
    new.inherit(from: Self.busy, keeping: disks)
    #expect(new.drain == Self.drain && new.lifecycle.patch == nil && new.parts[.memory] == "new")
    #expect([new.agentID, new.replacedDisk] == (disks == .none ? [nil, nil] : ["S1", "old"]))
    let onSystemDisk = [MachinePart.hostKey, .image, .resolvers].map { new.parts[$0] }
    #expect(Set(onSystemDisk) == [disks == .all ? "old" : "new"])
    #expect(new.lifecycle.nextHostKey == (disks == .all ? "next" : nil))
    #expect(new.userKeys == (disks == .all ? ["key"] : []))
  }

  @Test func ownersOfVolumesOutlastAReplacementThatCannotListThemButNotItsCancellation() {
    var metadata = Self.blank
    metadata.record(.volumesListed(owners: ["/db"]))
    metadata.recordWipe()
    #expect(metadata.lifecycle.volumeOwners == ["/db"])
    metadata.record(.replacementAgreed(.init(), volumeOwners: []))
    #expect(metadata.lifecycle.volumeOwners == [])
    metadata.record(.replacementCanceled)
    #expect(metadata.hasNoPendingWork)
    #expect(throws: ForgeError.stalePlan(on: metadata.node)) {
      try metadata.apply(.checkpointSaved)
    }
  }
}
