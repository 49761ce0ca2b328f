import Testing

@testable import ForgeNodeProtocol
@testable import ForgeReporting
@testable import ForgeSupport

struct AppListingTests {
  @Test func appsAreListedWithTheirReplicasAndTheReasonWhyOneWaits() throws {
    var web = MarathonApp(
      id: "/web", instances: 4,
      replicas: [.ready, .failing, .ended].map { .init(id: "web.1", $0, on: nil) })
    web.queued = 2
    web.waitReason = "not enough\nmemory"
    var pod = MarathonApp(id: "/pod", instances: 1, replicas: [.init(id: "pod.1", .ready, on: nil)])
    pod.isPod = true
    pod.hasHealthChecks = false
    #expect(
      AppListingText([pod, web]).lines == [
        "APP   KIND  RUNNING  HEALTHY  WAITING", "/pod  pod    1 of 1        -",
        "/web  app    2 of 4   1 of 4  2: not enough\u{FFFD}memory",
      ])
    #expect(
      try AppRecord(web).lineJSON()
        == #"{"healthy":1,"id":"/web","instances":4,"kind":"app","#
        + #""reason":"not enough\nmemory","running":2,"waiting":2}"#)
    #expect(AppListingText([]).lines == ["Marathon has no apps or pods."])
  }
}
