import ArgumentParser
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgeWorkflows

struct UpCommand: AsyncParsableCommand, ChangingCommand {
  static let configuration = CommandConfiguration(
    commandName: "up",
    abstract:
      "Create or update the cluster to match the cluster file, or resume an interrupted run.",
    discussion: """
      Exit code 0 means that every component on every node is healthy, apart from the checks in \
      health.ignore. Selecting nodes leaves the other agents unchecked, and --until with an \
      earlier stage skips the check. The first Ctrl-C lets the running steps finish; the second \
      one stops at once. Either way, the next up resumes.

      On a running cluster, up applies a changed DC/OS version or configuration as a rolling \
      upgrade, one master at a time: see the upgrading guide (`man dcosforge`). It applies \
      changed VM sizes as a rolling restart, which drains each agent; plan says which apps \
      stay up.

      up prints such losses first, and at a terminal asks. An agent that is missing from the \
      cluster file is retired once you confirm, and its disks are kept. When up replaces a VM or \
      finishes an interrupted wipe, it keeps the old disks. Only when it finishes a \
      `wipe --keep-data-disks` does it erase the old system disk.

      Examples:
        dcosforge up
        dcosforge up --until quorum
        dcosforge up lxb004
        dcosforge up --dry-run
      """,
    aliases: ["apply"])

  @OptionGroup var session: SessionOptions
  @OptionGroup var lock: LockOptions
  @OptionGroup var verbosity: VerboseOptions
  @OptionGroup var layers: LayerOptions
  @OptionGroup var risk: RiskOptions
  @OptionGroup var identity: IdentityOptions

  @OptionGroup var extent: ExtentOptions

  @OptionGroup var dryRun: DryRun

  @Option(
    help: ArgumentHelp(
      "The maximum number of steps that run at once.",
      discussion: "Default: parallel.steps in the cluster file.", valueName: "number"))
  var parallel: Int?

  /// An override for the estimated duration that the progress display uses.
  @Option(help: .private)
  var expect: TimeLimit?

  @Flag(
    name: .shortAndLong,
    help: "Do not ask for confirmation, also to replace VMs that cannot be repaired.")
  var yes = false

  func run() async throws {
    var opened = try identity.added(to: self.session.open())
    if dryRun.isOn {
      return try await PlanCommand.show(
        opened, layers, risk, extent, as: self.session.output)
    }
    if let parallel { opened.spec.parallel.steps = max(1, parallel) }
    try await change(opened, as: .up, Confirmation(yes: yes), expected: expect?.duration) {
      session, delegate in
      Console.standard.printProgress("Inspecting the input files, the hypervisor and the nodes …")
      let request = risk.request(try await extent.extent(of: session), layers)
      return try await Workflow(request, session.wanted(), context: delegate.view.context)
        .run(delegate: delegate).status
    }
  }
}
