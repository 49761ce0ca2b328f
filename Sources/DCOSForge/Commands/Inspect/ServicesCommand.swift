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
    let isJSON = self.session.output == .json
    if marathon {
      let info = try await masters.marathon()
      Console.standard.printData(
        isJSON
          ? try MarathonRecord(session.spec, info).prettyJSON() : try info.content.prettyJSON())
    } else {
      let listing = try await masters.services()
      var apps: [MarathonApp]?
      do throws(ForgeError) {
        apps = try await masters.apps().apps
      } catch {
        Console.standard.printNote(
          "note: the apps are not listed: \(session.redaction.text(error.summaryWithCause))")
      }
      if isJSON {
        Console.standard.printDocument(ServiceListingRecord(session.spec, listing, apps: apps))
      } else {
        let tables = [
          ServiceListingText(listing).lines, CapacityText(session.spec, listing.agents).lines,
          apps.map { AppListingText($0).lines },
        ].compactMap(\.self)
        Console.standard.printResult(tables.joined(separator: [""]).joined(separator: "\n"))
      }
    }
  }
}
