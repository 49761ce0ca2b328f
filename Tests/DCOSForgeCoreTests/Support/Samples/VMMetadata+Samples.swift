@testable import ForgeModel

extension VMMetadata {
  /// Replaces the whole lifecycle. Without arguments, no work is pending afterward.
  mutating func reset(
    to setup: VMLifecycle.Setup = .installed, systemDiskWipe: VMLifecycle.SystemDiskWipe? = nil,
    disks: VMLifecycle.DiskWork? = nil, marks: Set<VMLifecycle.Mark> = [],
    keptSerials: [String] = []
  ) {
    lifecycle = Samples.must(
      VMLifecycle(
        setup, systemDiskWipe: systemDiskWipe, disks: disks, marks: marks, keptSerials: keptSerials)
    )
  }

  mutating func record(_ event: VMLifecycle.Event) {
    lifecycle = Samples.must(lifecycle.applying(event))
  }

  mutating func recordWipe() {
    var wipe = VMLifecycle.Replacement()
    wipe.isWipe = true
    record(.replacementAgreed(wipe, volumeOwners: nil))
  }

  var hasNoPendingWork: Bool { lifecycle == VMLifecycle() }
}

extension Samples {
  /// Every legal combination of a lifecycle's stages, with no mark, each single mark and all marks.
  static let lifecycles: [VMLifecycle] = {
    let all = VMLifecycle.Mark.allCases
    var states: [VMLifecycle?] = []
    for setup in [
      VMLifecycle.Setup.buildingLayer, .firstBoot, .installing, .installed, .superseded,
    ] {
      for systemDiskWipe in [VMLifecycle.SystemDiskWipe?.none, .agreed, .erasing, .recovering] {
        for disks in [VMLifecycle.DiskWork?.none, .setUp, .replaceLost] {
          for marks in [[], all] + all.map({ [$0] }) {
            for replacement in [nil, VMLifecycle.Replacement()] {
              states += [nil, "a"].map {
                VMLifecycle(
                  setup, systemDiskWipe: systemDiskWipe, replacement: replacement, disks: disks,
                  marks: Set(marks), keptSerials: ["kept"], awaitedSnapshot: $0)
              }
            }
          }
        }
      }
    }
    return states.compactMap(\.self)
  }()
}
