import Testing

@testable import ForgeModel
@testable import ForgeTestSamples

/// Tests of every event in every state of a VM's lifecycle.
@Suite struct VMLifecycleTests {
  private typealias Event = VMLifecycle.Event

  private static let events: [Event] = [
    .loggedIn, .installerStarted, .installed, .quorumVerified, .trialDue, .trialPassed, .healthy,
    .resized, .rejoined, .disksGrown, .disksSetUp, .drained, .reactivated, .markedGone,
    .volumesListed(owners: ["/db"]), .replacementAgreed(.init(), volumeOwners: nil),
    .replacementCanceled, .reimageAgreed(dataDisks: ["all"], savesCheckpoint: true),
    .reimageAgreed(dataDisks: ["all"], savesCheckpoint: false), .checkpointSaved,
    .systemDiskReplaced, .recovered, .checkpointDiscarded, .reimageCanceled,
    .restoreBegun(snapshot: "a"), .restoreAbandoned(snapshot: "a"),
    .restoreAbandoned(snapshot: "b"), .superseded,
  ]

  /// One row of the table. A letter stands for a stage, and `x` for an event that is not allowed.
  private struct Row {
    /// The result for `b`uildingLayer, `f`irstBoot, in`s`talling, `i`nstalled and s`u`perseded.
    var setup = "bfsix"
    /// The result for no reimage, `a`greed, `e`rasing and `r`ecovering.
    var reimage = "-aer"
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
    case .volumesListed: Row()
    case .replacementAgreed: Row(replacement: "rr")
    case .replacementCanceled: Row(replacement: "--")
    case .reimageAgreed(_, true): Row(setup: "xfsix", reimage: "aaea", replacement: "--")
    case .reimageAgreed(_, false): Row(setup: "xfsix", reimage: "eeee", replacement: "--")
    case .checkpointSaved: Row(reimage: "xeex")
    case .systemDiskReplaced:
      Row(
        setup: "xfffx", reimage: "xxrr", disks: "ssr", replacement: "--", snapshot: "--",
        clears: all.subtracting([.blank, .quorum, .rejoin]))
    case .recovered: Row(reimage: "-xx-")
    case .checkpointDiscarded: Row(reimage: "-aax")
    case .reimageCanceled: Row(reimage: "--xx")
    case .restoreBegun: Row(snapshot: "aa")
    case .restoreAbandoned(let name): Row(snapshot: name == "a" ? "--" : "-a")
    case .superseded:
      Row(
        setup: "xxuuu", reimage: "----", disks: "---", replacement: "--",
        clears: all.subtracting([.quorum]))
    }
  }

  private func letters(of state: VMLifecycle) -> [Character] {
    let setups: [VMLifecycle.Setup: Character] = [
      .buildingLayer: "b", .firstBoot: "f", .installing: "s", .installed: "i", .superseded: "u",
    ]
    let stages: [VMLifecycle.Reimage?: Character] = [.agreed: "a", .erasing: "e", .recovering: "r"]
    let work: [VMLifecycle.DiskWork?: Character] = [.setUp: "s", .replaceLost: "r"]
    return [
      setups[state.setup], stages[state.reimage], work[state.disks],
      state.replacement.map { _ in "r" }, state.awaitedSnapshot?.first,
    ].map { $0 ?? "-" }
  }

  @Test(arguments: events)
  private func eventChangesEachStateAsItsRowSays(_ event: Event) {
    let row = row(event)
    let columns = zip(
      ["bfsiu", "-aer", "-sr", "-r", "-a"],
      [row.setup, row.reimage, row.disks, row.replacement, row.snapshot]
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
        next.setup, reimage: next.reimage, replacement: next.replacement, disks: next.disks,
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
      guard next.disks != nil || next.reimage != nil else { return next.keptSerials != [] }
      if case .reimageAgreed = event, state.disks == nil { return next.keptSerials != ["all"] }
      return next.keptSerials != state.keptSerials
    }
    #expect(wrong == nil)
  }

  @Test func ownersOfVolumesOutlastAReplacementThatCannotListThemButNotItsCancellation() {
    var metadata = VMMetadata(
      cluster: "c", node: Samples.name("a"), role: .agent, address: Samples.address("10.1.1.13"),
      generation: 1, parts: [:])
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
