import ArgumentParser
import ForgeReporting
import ForgeWorkflows

struct NodesCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "nodes",
    abstract: "List the masters and agents in the running cluster, like dcos node.",
    discussion: """
      Uses the first master that responds.
      Exit codes: 5 no master is reachable; 6 the query failed on every reachable master.
      Examples:
        dcosforge nodes
        dcosforge nodes -o json
      """)

  @OptionGroup var session: SessionOptions

  func run() async throws {
    let session = try self.session.open()
    let masters = MasterQueries(session.spec, keys: session.keys, context: try session.context())
    async let drained = masters.drainedAgents()
    let listing = try await masters.nodes()
    try self.session.output.print(NodeListingResult(session.spec, listing, drained: await drained))
  }
}
