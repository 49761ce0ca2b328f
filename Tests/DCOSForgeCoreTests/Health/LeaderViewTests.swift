import Testing

@testable import ForgeDCOS
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct LeaderViewTests {
  @Test(arguments: [
    #""id":"F-0","active":false,"connected":true"#, #""id":"F-0","active":true,"connected":false"#,
    #""id":"another Marathon","active":true,"connected":true"#,
  ])
  func clusterIsDegradedWhenMarathonIsNotSubscribedToTheMesosLeader(fields: String) {
    var sample = HealthSample()
    sample.answer("lxzk01", .mesosSummary) { $0.text = HealthSample.summary(marathon: fields) }
    #expect(sample.health.summary.hasPrefix("degraded: frameworks on lxzk01: Marathon is not"))
  }

  @Test(arguments: [(false, HealthState.fail), (true, .ok)])
  func inactiveAgentIsHealthyOnlyIfItWasDeactivated(isDeactivated: Bool, state: HealthState) {
    var sample = HealthSample()
    sample.answer("lxzk01", .mesosSummary) {
      $0.text.replace(#""S0","#, with: #""S0","active":false,"deactivated":\#(isDeactivated),"#)
    }
    #expect(sample.check(.mesosAgent, on: "lxb001")?.state == state)
  }

  @Test func agentMissingFromTheLeadersListIsReportedAsNotRegistered() {
    var sample = HealthSample()
    let address = Samples.spec.nodes(.agent)[1].address
    sample.answer("lxzk01", .mesosSummary) { $0.text.replace("@\(address):", with: "@10.1.1.99:") }
    #expect(sample.health.summary.hasPrefix("degraded: mesos-agent on lxb002: not registered"))
    #expect(sample.check(.mesosAgent, on: "lxb001")?.state == .ok)
    sample.answer("lxzk01", .mesosSummary) { $0.text = "" }
    #expect(sample.check(.mesosAgent, on: "lxb002")?.state == .ok)
  }

  @Test(arguments: [
    (["a FAILED", "b FAILED"], HealthState.warn), (["a FAILED", "a FAILED", "a FAILED"], .ok),
    (["a STARTING RUNNING FAILED", "b RUNNING FAILED"], .ok), (["a KILLED", "b KILLED"], .ok),
    (["a FAILED", "b FAILED", "c RUNNING"], .ok), (["c RUNNING", "a FAILED", "b FAILED"], .warn),
  ])
  func taskLaunchCheckWarnsOnlyWhenSeveralAppsRecentlyFailedToStart(
    tasks: [String], state: HealthState
  ) {
    var sample = HealthSample()
    sample.tasks(tasks)
    #expect(sample.check(.taskLaunch, on: "lxb001")?.state == state)
    #expect(sample.check(.taskLaunch, on: "lxb002")?.state == .ok)
    sample.tasks(tasks, secondsAgo: 4000)
    #expect(sample.health.summary == "healthy")
  }

  @Test(arguments: [(0, HealthState.warn), (2, .ok)])
  func failuresOfASingleAppWarnOnlyIfItsExecutorExited(launchErrors: Int, state: HealthState) {
    var sample = HealthSample()
    sample.tasks(["a FAILED", "a FAILED"])
    let exits = #"{"master/task_failed/source_slave/reason_executor_terminated":2,"#
    sample.answer("lxzk01", .mesosMaster) { $0.text.replace("{", with: exits) }
    sample.answer("lxb001", .mesosAgent) {
      $0.text.replace("{", with: #"{"slave/container_launch_errors":\#(launchErrors),"#)
    }
    #expect(sample.check(.taskLaunch, on: "lxb001")?.state == state)
  }
}
