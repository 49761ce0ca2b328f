import ArgumentParser
import ForgePlanning

struct RestartCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "restart",
    abstract: "Reboot the cluster, a role or nodes in a rolling restart.",
    discussion: """
      The bootstrap node restarts first. Masters restart one at a time, the leader last, and only \
      while the others keep the quorum; with only one master, the control plane is down meanwhile. \
      One agent follows alone, then the rest in batches of parallel.upgrade_percent. The first \
      node that does not come back ends the run.
      Exit code 8: the masters have no quorum or would lose it, or the restart was not confirmed.
      Examples:
        dcosforge restart
        dcosforge restart lxzk02 --yes
        dcosforge restart --role agent --drain
      """)

  @OptionGroup var options: PowerOptions
  @OptionGroup var confirmation: Confirmation

  @Flag(help: "Drain each agent before its restart; requires DC/OS 2.0 or later.")
  var drain = false

  @Flag(
    help: """
      Skip the quorum guards, stop VMs that may hold the last copy of a disk, and power off VMs \
      that do not shut down within 5 minutes.
      """)
  var force = false

  func run() async throws {
    try await options.run(.restart, confirmation, drain: drain, force: force)
  }
}
