import ArgumentParser
import ForgeModel
import ForgeNodeProtocol
import ForgeRedaction
import ForgeReporting
import ForgeSupport
import ForgeWorkflows

struct ServicesCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "services",
    abstract: "List Mesos's services, the agents' free resources, and Marathon's apps and pods.",
    discussion: """
      Uses the first master that responds. If Marathon does not, only its apps are left out.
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
    let output = self.session.output
    guard !marathon else {
      let info = try await masters.marathon()
      let record = MarathonRecord(session.spec, info)
      return try output.print(
        BriefResult([info.content.prettyJSON()], isData: true, record: record))
    }
    let listing = try await masters.services()
    var apps: [MarathonApp]?
    do throws(ForgeError) {
      apps = try await masters.apps().apps
    } catch {
      Console.standard.printNote(
        "note: the apps are not listed: \(session.redaction.text(error.summaryWithCause))")
    }
    try output.print(ServiceListingResult(session.spec, listing, apps: apps))
  }
}
