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
    abstract: "List Mesos's services, the agents' free resources, and all apps, pods and jobs.",
    discussion: """
      Uses the first master that responds. If Marathon does not, the workloads are left out.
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
    var workloads: WorkloadListing?
    do throws(ForgeError) {
      workloads = try await masters.workloads(via: listing.leader)
    } catch {
      Console.standard.printNote(
        "note: the apps are not listed: \(session.redaction.text(error.summaryWithCause))")
    }
    let isShort = workloads?.workloads.contains { $0.readyCount < $0.wanted } == true
    let vms = isShort ? await masters.vms() : []
    try output.print(ServiceListingResult(session.spec, listing, workloads: workloads, vms: vms))
  }
}
