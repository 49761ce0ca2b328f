@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeSupport
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeWorld

/// A cache of installed clusters, because installing takes longer than most tests.
enum InstalledWorlds {
  /// A change before the first `up`. Its name is part of the cache key, and so must be unique.
  struct Setup: Sendable {
    let name: String
    let apply: @Sendable (SimulatedCluster) -> Void
  }

  private struct Key: Hashable {
    let spec: ClusterSpec
    let stage: Stage
    let setup: String?
  }

  /// The cache. Each entry has its own lock, so that a test waits only for its own cluster.
  private static let worlds = Locked<[Key: Locked<SimulatedWorld?>]>([:])

  static func world(
    of spec: ClusterSpec = Samples.spec, until stage: Stage = .health, after setup: Setup? = nil
  ) throws -> SimulatedWorld {
    let key = Key(spec: spec, stage: stage, setup: setup?.name)
    let entry = worlds.withLock { worlds in
      let entry = worlds[key] ?? Locked(nil)
      worlds[key] = entry
      return entry
    }
    return try entry.withLock { world in
      if let world { return world }
      let cluster = SimulatedCluster(seed: 5, cache: Simulated.outputs)
      setup?.apply(cluster)
      cluster.startExistingMachines(of: spec, areAdopted: true)
      try Simulated.up(on: cluster, wanted: Samples.wanted(spec), until: stage).report.check()
      world = cluster.state
      return cluster.state
    }
  }
}

extension SimulatedCluster {
  /// Returns a copy of the cluster in the state that `up --until STAGE` leaves, with an empty trace
  /// and call counters at zero. `seed` determines everything that happens afterward.
  static func installed(
    _ spec: ClusterSpec = Samples.spec, until stage: Stage = .health, seed: UInt64 = 1,
    after setup: InstalledWorlds.Setup? = nil
  ) throws -> SimulatedCluster {
    let world = try InstalledWorlds.world(of: spec, until: stage, after: setup)
    return SimulatedCluster(beginningWith: world, seed: seed, faults: .none)
  }
}

extension Bench {
  /// Returns a bench with its own copy of the cluster as `up --until` leaves it.
  static func installed(
    _ spec: ClusterSpec = Samples.spec, until stage: Stage = .health, seed: UInt64 = 1,
    after setup: InstalledWorlds.Setup? = nil
  ) throws -> Bench {
    Bench(try .installed(spec, until: stage, seed: seed, after: setup), spec: spec)
  }
}
