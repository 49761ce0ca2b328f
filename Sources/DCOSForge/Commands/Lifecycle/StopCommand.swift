import ArgumentParser
import ForgePlanning

struct StopCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "stop",
    abstract: "Shut down the cluster, a role or nodes.",
    discussion: """
      Agents go first, then the masters with ZooKeeper's leader last, then the bootstrap node. \
      Unless the agents stop too, stopping all masters is refused. Stopping some of them is \
      refused if it would break the quorum. Agents are drained first, unless no other agent stays.
      Exit codes: 7 a VM did not power off, or a drain gave up; 8 the quorum or a workload would \
      be lost, a command of yours still runs, or the stop was not confirmed.
      Examples:
        dcosforge stop
        dcosforge stop lxb001 --yes
        dcosforge stop --role agent
      """)

  @OptionGroup var options: PowerOptions
  @OptionGroup var confirmation: Confirmation
  @OptionGroup var downtime: DowntimeOptions

  @Flag(
    help: """
      Skip the quorum guard, stop VMs that may hold the last copy of a disk or still run a command \
      of yours, and power off VMs that do not shut down within 5 minutes.
      """)
  var force = false

  func run() async throws {
    try await options.run(.stop, confirmation, force: force, allowsDowntime: downtime.allowDowntime)
  }
}
