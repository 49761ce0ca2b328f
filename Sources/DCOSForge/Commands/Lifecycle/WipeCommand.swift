import ArgumentParser
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgeSupport
import ForgeWorkflows

struct WipeCommand: AsyncParsableCommand, ChangingCommand {
  static let configuration = CommandConfiguration(
    commandName: "wipe",
    abstract: "Reimage nodes: give each a fresh system disk, and erase its old disks.",
    discussion: """
      DC/OS has no uninstaller, so only a new disk makes a clean node. The new VM has the same \
      name and address, and no DC/OS. The next up reinstalls DC/OS; --rejoin does so right away. \
      Agents are drained first. Unless you wipe all nodes, name one master at a time; it is wiped \
      only while the others keep the quorum. If the node has no prepared layer, wipe builds one, \
      which speeds up later VMs. No layer is used if the cluster file has a script that runs \
      before the prerequisites.

      A wipe commits to a node only when it powers that node's VM off, and to all its masters with \
      the first. If it is stopped earlier, the node stays as it is, and a drained agent returns to \
      service. With --keep-data-disks, it commits to one agent at a time, once that agent is \
      drained; up finishes that agent, and wipes no other.

      The last step erases the old disks, data disks included. Until then, --undo returns the node \
      to them, unless that would do harm: a master cannot return once its replacement has joined \
      the others, and an agent that the wipe has marked gone in Mesos cannot rejoin with its old \
      ID. If the pool has no room for both the old and the new disks, the old ones are erased \
      first, and the wipe cannot be undone. With --keep-data-disks, only the system disk is \
      erased, before the new one is created, and the node keeps its host key.

      Exit code 8: the quorum would be lost, a node could not rejoin, or the wipe was not confirmed.

      Examples:
        dcosforge wipe lxb001 --rejoin
        dcosforge wipe lxzk02 --rejoin --dry-run
        dcosforge wipe 'lxb00[1-3]' --yes
        dcosforge wipe lxb001 --undo
        dcosforge wipe --role agent --keep-data-disks
      """)

  @OptionGroup var session: SessionOptions
  @OptionGroup var lock: LockOptions
  @OptionGroup var dryRun: DryRun
  @OptionGroup var verbosity: VerboseOptions
  @OptionGroup var layers: LayerOptions
  @Argument(
    help: ArgumentHelp("Nodes or node sets, such as lxb00[1-3].", valueName: "node"),
    completion: Completions.nodes)
  var names: [String] = []

  @OptionGroup var selection: NodeSelection
  @OptionGroup var confirmation: Confirmation
  @OptionGroup var downtime: DowntimeOptions

  @Flag(help: "Reinstall DC/OS and wait until the cluster is healthy.")
  var rejoin = false

  @Flag(
    help: """
      Replace only the system disk of agents, one at a time; they rejoin with their reservations \
      and the persistent volumes on their data disks.
      """)
  var keepDataDisks = false

  @Flag(
    help: """
      Do not drain agents or mark them gone, and wipe even if the quorum would be lost, a node \
      could not rejoin, SSH keys are missing, a VM may hold the last copy of a disk, or a \
      recovered installer is not verified yet. With --keep-data-disks, give up reservations that \
      cannot be read. With --undo, erase an agent's new VM even if it may have persistent volumes, \
      or if the old one cannot rejoin.
      """)
  var force = false

  @Flag(
    help: """
      Return nodes to the disks that their new VMs have replaced, if those are still kept; the new \
      VMs are erased.
      """)
  var undo = false

  func validate() throws {
    if undo, rejoin || keepDataDisks {
      throw ValidationError("--undo cannot be combined with --rejoin or --keep-data-disks.")
    }
  }

  func run() async throws {
    let session = try self.session.open()
    let nodes = try await selection.nodes(named: names, of: session, erasing: true).map(\.name)
    let extent: RunExtent = rejoin ? .cluster(until: .health) : .machines(of: nodes)
    let request = Request(
      undo ? .undoWipe(nodes) : keepDataDisks ? .systemDiskWipe(nodes) : .wipe(nodes, extent),
      force: force, allowsDowntime: downtime.allowDowntime,
      usesPreparedLayer: !layers.noLayer)
    if dryRun.isOn {
      return try await session.dryRun(.wipe, as: self.session.output) { session in
        try await Workflow(request, session.wanted(), context: session.context()).plan()
      }
    }
    let goneAgents = Locked<[String]>([])
    try await change(session, as: .wipe, confirmation) { session, delegate in
      let report = try await Workflow(request, session.wanted(), context: delegate.view.context)
        .run(delegate: delegate)
      goneAgents.withLock { $0 = report.plan.goneAgents.map(Plan.warning) }
      return report.status
    }
    if case let refused = goneAgents.withLock(\.self), !refused.isEmpty {
      for warning in refused {
        Console.standard.printNote("The old disks are back, but \(warning).")
      }
    } else if undo {
      // A node whose VM was started again needs some time to rejoin.
      Console.standard.printNote(
        "The wipe is undone. Next: \(AdvisedCommand.dcosforge("status --watch"))")
    } else if !rejoin, !keepDataDisks {
      Console.standard.printNote("Next: \(AdvisedCommand.dcosforge("up"))")
    }
  }
}
