import ArgumentParser
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgeSupport
import ForgeWorkflows

struct DrainCommand: AsyncParsableCommand, ChangingCommand {
  static let configuration = CommandConfiguration(
    commandName: "drain",
    abstract: "Move the tasks off agents, and keep the agents out of service.",
    discussion: """
      A drained agent gets no tasks until --undo, and its health does not count. If you stop it, \
      up, repair, start and restart leave it off, unless start or restart names it. status and \
      nodes show the time and the reason.
      Exit codes: 7 the drain gave up and the agent is back in service, or a workload is not back; \
      8 the drain was refused or not confirmed.
      Examples:
        dcosforge drain lxb002 --reason 'new disks on its host'
        dcosforge drain lxb002 --undo
      """)

  @OptionGroup var session: SessionOptions
  @OptionGroup var lock: LockOptions
  @OptionGroup var dryRun: DryRun
  @OptionGroup var verbosity: VerboseOptions
  @Argument(
    help: ArgumentHelp("Agents or node sets, such as lxb00[1-3].", valueName: "node"),
    completion: Completions.nodes)
  var names: [String]

  @OptionGroup var confirmation: Confirmation
  @OptionGroup var downtime: DowntimeOptions

  @Option(help: ArgumentHelp("A note for your colleagues.", valueName: "text"))
  var reason: String?

  @Flag(help: "Return the agents to service, and start their VMs if they are off.")
  var undo = false

  func validate() throws {
    guard let reason else { return }
    if undo { throw ValidationError("--undo cannot be combined with --reason.") }
    guard reason == reason.printable, reason.unicodeScalars.count <= DrainRecord.reasonLimit else {
      throw ValidationError(
        "--reason must be one line of text, with at most \(DrainRecord.reasonLimit) characters.")
    }
  }

  func run() async throws {
    let session = try self.session.open()
    let agents = try await session.nodes(named: names).map(\.name)
    let request = Request(
      undo ? .undoDrain(agents) : .drain(agents, reason: reason),
      allowsDowntime: downtime.allowDowntime)
    if dryRun.isOn { return try await session.dryRun(request, as: self.session.output) }
    try await change(session, as: .drain, confirmation) { session, delegate in
      try await session.workflow(request, delegate.view.context).run(delegate: delegate).status
    }
  }
}
