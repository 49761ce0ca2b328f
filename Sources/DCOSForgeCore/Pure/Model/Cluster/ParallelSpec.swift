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
  /// This limits how many nodes boot, install prerequisites or generate DC/OS's installation files
  /// at once. If nil, the limit is the number of the hypervisors' CPUs when VMs are emulated, and
  /// there is no limit otherwise.
  package var preparations: Int?
  private var explicit = ExplicitLimits()

  /// This caps the default number of concurrent installations. With this many sharing 1 Gbit/s,
  /// each node still downloads ten times faster than the rate below which DC/OS aborts a download.
  private static let maxDefaultInstalls = 100

  package init() {}

  /// Derives the limits that the operator did not set from the total CPU count of all hypervisors.
  mutating func fillDefaults(processors: Int, emulates: Bool) {
    // Allow one installation per two CPUs, because unpacking DC/OS's packages on one node keeps at
    // least two busy.
    if !explicit.installs { installs = max(installs, min(processors / 2, Self.maxDefaultInstalls)) }
    // Allow more concurrent steps than installations, because the nodes that are not installing
    // mostly run steps that only wait.
    if !explicit.steps { steps = max(steps, 3 * installs) }
    if emulates { preparations = preparations ?? processors }
  }

  /// Records which limits the operator set explicitly. These flags do not affect equality, because
  /// `config show` prints the same text for a default and an explicit value.
  private struct ExplicitLimits: Hashable {
    var steps = false
    var installs = false

    static func == (_: ExplicitLimits, _: ExplicitLimits) -> Bool { true }
    func hash(into _: inout Hasher) {}
  }
}
