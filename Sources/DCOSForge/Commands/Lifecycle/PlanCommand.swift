import ArgumentParser
import ForgeWorkflows

struct PlanCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "plan",
    abstract: "Show what up would do to each node and why, without changing the cluster.",
    discussion: """
      Exit codes: 0 no changes; 2 changes pending; 5 a node is unreachable, so its changes are \
      unknown; 8 the plan was refused.
      Examples:
        dcosforge plan
        dcosforge plan --until machines -o json
      """)

  @OptionGroup var session: SessionOptions
  @OptionGroup var layers: LayerOptions

  @OptionGroup var risk: RiskOptions

  @OptionGroup var extent: ExtentOptions

  func run() async throws {
    try await Self.show(session.open(), layers, risk, extent, as: session.output)
  }

  static func show(
    _ session: Session, _ layers: LayerOptions, _ risk: RiskOptions, _ extent: ExtentOptions,
    as output: OutputFormat
  ) async throws {
    try await session.checkBuiltInCluster()
    Console.standard.printProgress("Inspecting the input files, the hypervisor and the nodes …")
    let request = risk.request(try await extent.extent(of: session), layers)
    let plan = try await Workflow(request, session.wanted(), context: session.context()).plan()
    await session.warnOfUnfinishedWipes()
    try session.show(plan, of: "up", as: output)
  }
}
