import Testing

@testable import ForgeDCOS
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeWorkflows

/// Tests that an inconclusive probe makes its service unknown rather than failed or healthy.
@Suite(.limited(.cpu)) struct UnknownCheckTests {
  private func waitLonger(_ sample: inout HealthSample) {
    sample.change("lxzk01") { $0.time = .init(began: 1500, ended: 31_500) }
  }

  @Test(arguments: [
    HealthProbe.Kind.mesosMaster, .mesosDNS, .marathon, .jobs, .adminRouter, .cosmos, .etcd,
  ])
  func probeTimeoutMakesHealthUnknownAfterAShortWaitAndFailedAfterALongOne(_ kind: HealthProbe.Kind)
  {
    var sample = HealthSample(version: DCOSVersion(2, 2, 1))
    sample.answer("lxzk01", kind) { $0.status = 28 }
    #expect(sample.health.verdict == (kind == .mesosMaster ? .unknown : .degraded))
    let diagnosis = Diagnosis(health: sample.health, fault: nil, journal: [], console: [])
    #expect(diagnosis.next.map(\.arguments) == ["diagnose --node-timeout 60s"])
    waitLonger(&sample)
    #expect(sample.health.firstCause?.component == kind.component)
    #expect(sample.health.verdict == (kind == .mesosMaster ? .down : .degraded))
  }

  @Test func slowZooKeeperMakesHealthUnknownUntilALongerProbeShowsThatItHangs() {
    var sample = HealthSample()
    for name in ["lxzk01", "lxzk02"] { sample.change(name) { $0.zooKeeper = .hanging } }
    #expect(sample.health.verdict == .unknown && sample.health.firstCause == nil)
    waitLonger(&sample)
    #expect(sample.health.faultCode == .zooKeeperHangs)
  }

  @Test func slowDockerMakesHealthUnknownUntilALongerProbeShowsThatItIsStuck() {
    var sample = HealthSample()
    sample.change("lxzk01") { $0.docker = .init(status: 124) }
    #expect(sample.health.nodes[0][.docker]?.state == .unknown)
    waitLonger(&sample)
    #expect(sample.health.faultCode == .dockerStuck)
  }

  @Test(arguments: [true, false]) func curlErrorOnTheProbingNodeMakesTheVerdictUnknownAndIsQuoted(
    isComplete: Bool
  ) {
    var sample = HealthSample()
    sample.answer("lxzk01", .mesosMaster) {
      $0.status = 23
      $0.error = "write error"
    }
    sample.change("lxzk01") { $0.isComplete = isComplete }
    #expect(sample.health.verdict == .unknown)
    #expect(sample.health.summary.hasSuffix("curl failed with status 23: write error"))
  }

  @Test(arguments: [28, 127])
  func masterWhoseMesosOrEtcdProbeIsInconclusiveDoesNotCountTowardTheQuorum(_ status: Int) {
    var sample = HealthSample(version: DCOSVersion(2, 2, 1))
    sample.answer("lxzk01", .mesosMaster) { $0.status = status }
    sample.answer("lxzk01", .etcd) { $0.status = status }
    let problems = sample.health.nodes[0].replicas?.problems ?? [:]
    #expect(Set(problems.keys) == [.mesosLog, .etcd])
  }
}
