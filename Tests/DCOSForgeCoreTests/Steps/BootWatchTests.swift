import Testing

@testable import ForgeEngine
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeSteps
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of how a run detects a failed boot from a VM's console output.
@Suite(.limited(.cpu)) struct BootWatchTests {
  private static let agent = Samples.name("lxb003")
  private static let bios =
    "\u{1B}c\u{1B}[?7l\u{1B}[2J\u{1B}[0mSeaBIOS (version 1.16.2-debian-1.16.2-1)\r\n"
    + "Booting from Hard Disk...\r\n"
  private static let grub =
    bios + "error: no such partition.\r\nEntering rescue mode...\r\ngrub rescue> \u{1B}[0m"
  private static let panic =
    bios + "[    1.1] Kernel panic - not syncing: VFS: Unable to mount root fs\r\n"
    + "[    1.1] Hardware name: Red Hat KVM, BIOS seabios-1.16 04/01/2014\r\n"
    + String(repeating: "[    1.2]  [<ffffffff8d17b1a1>] dump_stack+0x19/0x1b\r\n", count: 60)
  private static let emergency =
    bios + "Welcome to emergency mode! After logging in, type \"journalctl -xb\" to view\r\n"
    + "Give root password for maintenance\r\n(or press Control-D to continue): "
    + "[\u{1B}[32m  OK  \u{1B}[0m] Started Security Auditing Service.\r\n"

  private func failure(_ report: RunReport) -> StepRecord? {
    report.records.first { $0.step.id == StepID(.reachable, Self.agent) && $0.failure != nil }
  }

  @Test(arguments: [
    (grub, "stopped at GRUB's prompt"), (panic, "kernel panic"),
    (emergency, "stopped in emergency mode"), (bios + "grub>grub > ", "stopped at GRUB's prompt"),
    (
      bios + "Failed to boot both default and fallback entries.\r\nGNU GRUB  version 2.06\r\n",
      "GRUB cannot load the kernel"
    ),
    (
      bios + "Entering emergency mode. Exit the shell to continue.\r\n:/# ",
      "stopped in emergency mode"
    ),
    (
      bios + "Boot failed: not a bootable disk\r\n\r\nNo bootable device.\r\n", "no bootable device"
    ),
  ])
  func upReportsBootFailureFromConsoleWithoutWaitingForTimeout(_ console: String, _ cause: String)
    throws
  {
    let bench = Bench(seed: 1, faults: [.neverBoots(Self.agent), .prints(Self.agent, console)])
    let record = try #require(failure(try bench.up(until: .machines)))
    let error = try #require(record.failure)
    #expect(error.summary == "cannot boot: \(cause)" && error.advice.contains("`image`"))
    #expect(KnownFaults.of(error)?.id == "boot-failed")
    #expect(!error.observed.contains("\u{1B}") && !error.observed.contains("[0m"))
    #expect(record.ended - record.started < .seconds(40))
  }

  @Test(arguments: [
    grub + bios, panic + "[    9.9] Rebooting in 10 seconds..\r\n", panic + bios,
    panic + "[    0.0] Linux version 3.10.0\r\n",
    emergency + "[  OK  ] Reached target Basic System.\r\n",
    bios + "No bootable device.  Retrying in 60 seconds.\r\n",
    bios + "No bootable device.\r\n" + bios,
  ])
  func upKeepsWaitingWhenBootContinuesAfterConsoleError(_ console: String) throws {
    let bench = Bench(
      seed: 2, faults: [.slowBoot(Self.agent, by: .seconds(90)), .prints(Self.agent, console)])
    #expect(try bench.up(until: .machines).status == .success)
  }

  @Test func upStopsWaitingWhenVMPowersOffDuringBoot() throws {
    let faults: FaultPlan = [.neverBoots(Self.agent), .powersOff(Self.agent, at: .seconds(30))]
    let record = try #require(failure(try Bench(seed: 2, faults: faults).up(until: .machines)))
    #expect(record.failure?.code == .machineOff)
    #expect(record.ended - record.started < .seconds(150))
  }

  /// A directly booted kernel prints no firmware banner to separate one boot from the next.
  @Test func startIgnoresConsoleErrorsFromEarlierBoots() throws {
    let bench = try Bench.installed(until: .machines)
    bench.cluster.plant(.neverBoots(Self.agent), .prints(Self.agent, Self.panic))
    for _ in 1...2 {
      bench.cluster.powerOff(Self.agent)
      let error = try #require(failure(try bench.power(.start))?.failure)
      #expect(error.code == .bootFailed && !error.advice.contains("`image`"))
    }
    bench.cluster.remove(.prints(Self.agent, Self.panic))
    bench.cluster.powerOff(Self.agent)
    #expect(failure(try bench.power(.start))?.failure?.category == .timeout)
  }

  @Test(arguments: [
    ("\u{1B}c\u{1B}[?7l\u{1B}[2J\u{1B}[0mSeaBIOS\r\n \r\n", "SeaBIOS"),
    ("\u{1B}]0;title\u{07}a\u{1B}P+q6E\u{1B}\\b\u{1B}(Bc\u{00}", "abc"),
    ("a\u{1B}[1;\nb\u{1B}]0;cut\nü\u{1B}", "a\nb\nü"),
  ])
  func consoleLogStripsEntireEscapeSequences(_ log: String, _ text: String) {
    #expect(ConsoleLog.tail(of: Array(log.utf8), lines: 5) == text)
  }
}
