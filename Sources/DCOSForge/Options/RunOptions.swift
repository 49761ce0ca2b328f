import ArgumentParser
import ForgeModel
import ForgePlanning

/// The options that limit `up` to certain stages or agents.
struct ExtentOptions: ParsableArguments {
  @Option(help: ArgumentHelp("Stop after this stage.", valueName: "stage"))
  var until = Stage.health

  @OptionGroup var agents: AgentSelection

  func extent(of session: Session) async throws(ForgeError) -> RunExtent {
    let selection = agents.selection
    guard !selection.isEmpty, !selection.all else { return .cluster(until: until) }
    return .nodes(try await selection.nodes(of: session).map(\.name), until: until)
  }
}

struct LayerOptions: ParsableArguments {
  @Flag(
    name: .customLong("no-prepared-layer"),
    help: "Do not use or create a prepared layer; VMs start from the base image.")
  var noLayer = false
}

struct LockOptions: ParsableArguments {
  @Option(
    name: .customLong("lock-timeout"),
    help: ArgumentHelp(
      "How long to wait for another run to release the lock.", valueName: "duration"))
  var timeout = TimeLimit(.zero)
}

struct DowntimeOptions: ParsableArguments {
  @Flag(help: "Give up a workload that blocks a drain, and go on if Marathon does not answer.")
  var allowDowntime = false
}

/// The options that set the accepted risk of upgrading or reconfiguring running nodes.
struct RiskOptions: ParsableArguments {
  @Flag(
    help: """
      Allow upgrades and parameter changes that DC/OS does not document, a rollback before any \
      master has led on the new version, undoing drift, and upgrading without an agent that only \
      Mesos has.
      """)
  var acceptRisk = false

  @Flag(help: "Drain each agent before an upgrade or a parameter change, which tasks outlive.")
  var drain = false

  @OptionGroup var downtime: DowntimeOptions

  func request(_ extent: RunExtent, _ layers: LayerOptions) -> Request {
    Request(
      .up(extent), drains: drain, allowsDowntime: downtime.allowDowntime, acceptsRisk: acceptRisk,
      usesPreparedLayer: !layers.noLayer)
  }
}

struct HealthOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Timeout for each node to connect and respond.",
      discussion: "Default: limits.answer in the cluster file.", valueName: "duration"))
  var nodeTimeout: TimeLimit?
}

struct RunOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "The run number, as listed by history.", discussion: "Default: the latest run.",
      valueName: "number"), completion: Completions.runs)
  var run: Int?
}
