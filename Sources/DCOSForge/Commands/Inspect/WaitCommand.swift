import ArgumentParser
import ForgeEngine
import ForgeModel
import ForgeReporting
import ForgeSupport
import ForgeWorkflows

struct WaitCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "wait",
    abstract: "Wait until the cluster or the given nodes are healthy, or for another goal.",
    discussion: """
      The goal quorum needs ZooKeeper to serve on all masters, not only on a majority.
      The goal apps needs all members of every app, pod and service to be ready.
      Exit codes: 0 the goal was reached; 7 timed out.
      Examples:
        dcosforge wait
        dcosforge wait lxb001 --timeout 5m
        dcosforge wait --for apps
      """)

  @OptionGroup var session: SessionOptions
  @OptionGroup var reading: HealthOptions

  @Argument(
    help: ArgumentHelp("Nodes or node sets, such as lxb00[1-3].", valueName: "node"),
    completion: Completions.nodes)
  var names: [String] = []

  @OptionGroup var selection: NodeSelection

  @Option(
    name: .customLong("for"),
    help: ArgumentHelp("The goal to wait for.", valueName: "goal"))
  var goal = Wait.Goal.healthy

  @Option(help: ArgumentHelp("Maximum time to wait.", valueName: "duration"))
  var timeout = TimeLimit(.seconds(600))

  func validate() throws {
    if goal != .healthy, !names.isEmpty || !selection.isEmpty {
      throw ValidationError("--for \(goal.rawValue) applies to the cluster and takes no nodes.")
    }
  }

  func run() async throws {
    // Let the first health query time out before `wait` does, so that it can name what is silent.
    let limit = [reading.nodeTimeout?.duration ?? .zero, timeout.duration * 3 / 4].filter {
      $0 > .zero
    }.min()
    let session = try self.session.open().limited(to: limit)
    let isWhole = names.isEmpty && selection.isEmpty
    let nodes = isWhole ? [] : try await selection.nodes(named: names, of: session)
    let wait = Wait(
      session.spec, keys: session.keys, context: try session.context(),
      deadline: limit.map { min($0, reading.nodeTimeout?.duration ?? session.spec.limits.answer) })
    let health = try await wait.until(goal, of: nodes, within: timeout.duration) {
      Console.standard.printNote(TerminalText("waiting: \($0)"))
    }
    let awaited = isWhole ? session.spec.name : nodes.map { "\($0.name)" }.joined(separator: ", ")
    let record = StatusRecord(session.spec, health, at: session.clock.wallMilliseconds)
    try self.session.output.print(BriefResult(["\(awaited): \(goal.rawValue)"], record: record))
  }
}
