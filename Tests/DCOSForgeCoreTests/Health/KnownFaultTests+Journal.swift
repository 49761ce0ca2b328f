@testable import ForgeDCOS
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgePorts
@testable import ForgeSimulation
import Testing

/// Which lines of a journal prove a fault.
extension KnownFaultTests {
  /// The first master of every installation waits for the others, and says so.
  @Test(arguments: [
    ("dcos-net", 90, false), ("dcos-net", 5, true), ("dcos-net-watchdog", 90, true),
  ])
  func aUnitThatStartedHasOvercomeWhatItWrote(_ unit: String, _ age: Int, _ counts: Bool) throws {
    let found = try diagnose { cluster in
      cluster.log(
        Self.master, unit: "dcos-net.service",
        "Expected 3 servers and 1 leader, got 1 servers and 1 leaders")
      try await cluster.clock.sleep(for: .seconds(1))
      cluster.log(Self.master, unit: "\(unit).service", "Started DC/OS Net.")
      try await cluster.clock.sleep(for: .seconds(age))
      cluster.plant(.componentFails(Self.master, .dnsForwarder))
    }
    #expect((found?.id == "master-waits-for-all") == counts)
  }
}
