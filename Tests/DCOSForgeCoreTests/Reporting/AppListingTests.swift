import Testing

@testable import ForgeHealth
@testable import ForgeNodeProtocol
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestSamples

struct AppListingTests {
  @Test func workloadsAreListedWithTheirMembersAndTheReasonWhyOneWaits() throws {
    var web = Workload(
      .app, "/web", wanted: 4,
      members: [.ready, .failing, .ended].map { .init(id: "web.1", $0, on: nil) })
    web.checks.health = 1
    web.queue = .init(count: 2, reason: "not enough\nmemory")
    let pod = Workload(.pod, "/pod", wanted: 1, members: [.init(id: "pod.1", .ready, on: nil)])
    var job = Workload(.job, "dump", wanted: 0, members: [])
    job.lastFailure = .init(task: "", message: "its last run failed")
    let listing = WorkloadListing([pod, web, job], at: 1000)
    let records = listing.workloads.map {
      AppRecord($0, in: listing, .init(of: Samples.spec, vms: []))
    }
    #expect(
      AppListingText(records).lines == [
        "APP   KIND  RUNNING  HEALTHY  WAITING", "/pod  pod    1 of 1        -",
        "/web  app    2 of 4   1 of 4  2: not enough\u{FFFD}memory",
        "dump  job    0 of 0        -  its last run failed",
      ])
    #expect(
      try records[1].lineJSON()
        == #"{"healthy":1,"id":"/web","instances":4,"kind":"app","#
        + #""reason":"not enough\nmemory","running":2,"waiting":2}"#)
    #expect(AppListingText([]).lines == ["There are no apps, pods or jobs."])
  }
}
