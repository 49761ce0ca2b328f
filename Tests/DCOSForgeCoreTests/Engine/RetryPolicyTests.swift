import Testing

@testable import ForgeEngine
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct RetryPolicyTests {
  @Test func retryDelaysGrowExponentiallyWithDeterministicJitter() {
    let policy = StepKind.prerequisites.row.retry
    let step = StepID(.prerequisites, Samples.name("lxb001"))
    let delays = (1...4).map { policy.delay(after: $0, of: step, seed: 7) }
    #expect(delays == (1...4).map { policy.delay(after: $0, of: step, seed: 7) })
    for (attempt, delay) in delays.enumerated() {
      let full = Duration.seconds(3 << attempt)
      #expect(delay >= full / 2 && delay <= full)
    }
    let other = StepID(.prerequisites, Samples.name("lxb002"))
    #expect(policy.delay(after: 1, of: other, seed: 7) != delays[0])
  }
}
