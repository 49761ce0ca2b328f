/// How many steps may run at once.
package struct ParallelSpec: Hashable, Sendable {
  /// Steps of any kind, over the whole run.
  package var steps = 32 { didSet { given.steps = true } }
  /// Calls that create or start machines on one hypervisor.
  package var machines = 8
  /// Large uploads from this machine.
  package var transfers = 4
  /// Nodes that fetch and install DC/OS from the bootstrap node at once.
  package var installs = 10 { didSet { given.installs = true } }
  /// The agents of one batch of an upgrade, in per cent of all; a batch has at least one.
  package var upgradePercent = 10
  /// Nodes that boot, get their prerequisites or generate DC/OS at once; nil limits them only where
  /// machines are emulated, to the processors of the hypervisor's host.
  package var preparations: Int?
  private var given = Given()

  /// At 1 Gbit/s, each of so many nodes still gets ten times the rate at which DC/OS gives up.
  private static let mostInstalls = 100

  package init() {}

  /// Derives the limits that nobody has set from the CPUs of all hypervisors.
  mutating func fillDefaults(processors: Int, emulates: Bool) {
    // Staging keeps at least two CPUs busy.
    if !given.installs { installs = max(installs, min(processors / 2, Self.mostInstalls)) }
    // Most steps of other nodes only wait.
    if !given.steps { steps = max(steps, 3 * installs) }
    if emulates { preparations = preparations ?? processors }
  }

  /// Which limits were set; `config show` prints the same for a default, so it is not compared.
  private struct Given: Hashable {
    var steps = false
    var installs = false

    static func == (_: Given, _: Given) -> Bool { true }
    func hash(into _: inout Hasher) {}
  }
}
