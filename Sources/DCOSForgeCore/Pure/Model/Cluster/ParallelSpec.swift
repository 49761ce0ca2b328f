/// The limits on how many steps may run at once.
package struct ParallelSpec: Hashable, Sendable {
  /// This limits concurrent steps of all kinds.
  package var steps = 32 { didSet { explicit.steps = true } }
  /// This limits concurrent calls that create or start VMs on one hypervisor.
  package var machines = 8
  /// This limits concurrent large uploads from the workstation.
  package var transfers = 4
  /// This limits how many nodes download and install DC/OS from the bootstrap node at once.
  package var installs = 10 { didSet { explicit.installs = true } }
  /// Each batch of an upgrade contains this percentage of the agents, and at least one agent.
  package var upgradePercent = 10
  /// This limits how many nodes boot, install prerequisites or generate DC/OS at once.
  ///
  /// If nil, the limit is the number of host CPUs when VMs are emulated, and there is no limit
  /// otherwise.
  package var preparations: Int?
  private var explicit = ExplicitLimits()

  /// With this many installations sharing 1 Gbit/s, each node still downloads ten times faster than
  /// the rate at which DC/OS aborts.
  private static let maxDefaultInstalls = 100

  package init() {}

  /// Derives the limits that the operator did not set from the total CPU count of all hypervisors.
  mutating func fillDefaults(processors: Int, emulates: Bool) {
    // Staging packages on one node keeps at least two CPUs busy.
    if !explicit.installs { installs = max(installs, min(processors / 2, Self.maxDefaultInstalls)) }
    // More steps than installations are allowed, because most steps of the other nodes only wait.
    if !explicit.steps { steps = max(steps, 3 * installs) }
    if emulates { preparations = preparations ?? processors }
  }

  /// Records which limits were set explicitly.
  ///
  /// Equality ignores this record, because `config show` prints the same text for a default and an
  /// explicit value.
  private struct ExplicitLimits: Hashable {
    var steps = false
    var installs = false

    static func == (_: ExplicitLimits, _: ExplicitLimits) -> Bool { true }
    func hash(into _: inout Hasher) {}
  }
}
