/// The limits on how many steps may run at once.
package struct ParallelSpec: Hashable, Sendable {
  /// The limit on steps of all kinds.
  package var steps = 32 { didSet { explicit.steps = true } }
  /// The limit on calls that create or start VMs on one hypervisor.
  package var machines = 8
  /// The limit on large uploads from the workstation.
  package var transfers = 4
  /// The limit on nodes that download and install DC/OS from the bootstrap node.
  package var installs = 10 { didSet { explicit.installs = true } }
  /// The percentage of the agents in each batch of an upgrade. A batch has at least one.
  package var upgradePercent = 10
  /// The limit on nodes that boot, install prerequisites or generate the installation files. Nil
  /// means no limit with KVM, and the number of the hypervisors' CPUs under emulation.
  package var preparations: Int?
  private var explicit = ExplicitLimits()

  /// The cap on the default of ``installs``. With this many sharing 1 Gbit/s, each node still
  /// downloads ten times faster than the rate below which DC/OS aborts a download.
  private static let maxDefaultInstalls = 100

  package init() {}

  mutating func fillDefaults(processors: Int, emulates: Bool) {
    // Allow one installation per two CPUs, because unpacking DC/OS's packages on one node keeps at
    // least two busy.
    if !explicit.installs { installs = max(installs, min(processors / 2, Self.maxDefaultInstalls)) }
    // Allow more concurrent steps than installations, because the nodes that are not installing
    // mostly run steps that only wait.
    if !explicit.steps { steps = max(steps, 3 * installs) }
    if emulates { preparations = preparations ?? processors }
  }

  /// The limits that were set explicitly. They do not affect equality, because `config show` prints
  /// the same text for a default and an explicit value.
  private struct ExplicitLimits: Hashable {
    var steps = false
    var installs = false

    static func == (_: ExplicitLimits, _: ExplicitLimits) -> Bool { true }
    func hash(into _: inout Hasher) {}
  }
}
