import ArgumentParser
import ForgeNodeProtocol
import ForgeReporting
import ForgeSupport
import ForgeWorkflows

struct ServicesCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "services",
    abstract: "List the services registered with Mesos, like dcos service.",
    discussion: """
      Uses the first master that responds.
      Exit codes: 5 no master is reachable; 6 the query failed on every reachable master.
      Examples:
        dcosforge services
        dcosforge services --marathon
      """)

  @OptionGroup var session: SessionOptions

  @Flag(help: "Print information about Marathon, like dcos marathon about.")
  var marathon = false

  func run() async throws {
    let session = try self.session.open()
    let masters = MasterQueries(session.spec, keys: session.keys, context: try session.context())
    let isJSON = self.session.output == .json
    if marathon {
      let info = try await masters.marathon()
      Console.standard.printData(
        isJSON
          ? try MarathonRecord(session.spec, info).prettyJSON() : try info.content.prettyJSON())
    } else {
      let listing = try await masters.services()
      if isJSON {
        Console.standard.printDocument(ServiceListingRecord(session.spec, listing))
      } else {
        let tables = [
          ServiceListingText(listing).lines, CapacityText(session.spec, listing.agents).lines,
        ]
        Console.standard.printResult(tables.joined(separator: [""]).joined(separator: "\n"))
      }
    }
  }
}
