import ArgumentParser
import ForgePlanning

struct RestartCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "restart",
    abstract: "Reboot the cluster, a role or nodes in a rolling restart.",
    discussion: """
      The bootstrap node restarts first. Masters restart one at a time, Mesos's leader last, and \
      only while the others keep the quorum; with only one master, the control plane is down \
      meanwhile. One agent follows alone, then the rest in batches of parallel.upgrade_percent. \
      Each agent is drained first, and waits while an app cannot spare its replica. The first node \
      that does not come back, or whose apps do not, ends the run.
      The commands of --run and --check run as root in bash, on the node that DCOSFORGE_NODE and \
      DCOSFORGE_ROLE name. If a run with --run does not finish, the same command skips the nodes \
      that are done, for 24 hours.
      Exit codes: 6 a command failed; 7 a command timed out, a drain gave up, or a workload is not \
      back; 8 the masters have no quorum or would lose it, a workload would be lost, an earlier \
      command still runs, or the restart was not confirmed.
      Examples:
        dcosforge restart
        dcosforge restart lxzk02 --yes
        dcosforge restart --run 'yum -y update' --check 'systemctl is-active docker'
      """)

  @OptionGroup var options: PowerOptions
  @OptionGroup var confirmation: Confirmation

  @OptionGroup var downtime: DowntimeOptions

  @Option(
    name: .customLong("run"),
    help: ArgumentHelp(
      "A command to run on each node, after its drain and before its reboot.", valueName: "command")
  )
  var command: String?

  @Option(
    help: ArgumentHelp(
      "A command that must pass before the first node, and on each node after its reboot.",
      discussion: "After a reboot, it is repeated for up to 2 minutes.", valueName: "command"))
  var check: String?

  @Flag(help: "Drain each agent before its restart, which is the default.")
  var drain = false

  @Flag(
    help: """
      Skip the quorum guards, stop VMs that may hold the last copy of a disk or still run a \
      command of yours, and power off VMs that do not shut down within 5 minutes.
      """)
  var force = false

  func validate() throws {
    // An unset shell variable must not turn a patch into a plain reboot.
    if [command, check].contains(where: { $0?.allSatisfy(\.isWhitespace) == true }) {
      throw ValidationError("The command of --run or --check is empty.")
    }
  }

  func run() async throws {
    try await options.run(
      .restart, confirmation, force: force, allowsDowntime: downtime.allowDowntime,
      patch: Patch(run: command, check: check))
  }
}
