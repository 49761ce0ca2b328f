import Testing

@testable import ForgeDCOS
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePorts
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorld

/// Tests of which journal lines identify a known fault.
extension KnownFaultTests {
  static let journalInjections: [(id: String, plant: FaultInjection)] = [
    (
      "net-ipv6-off",
      logs(
        .dnsForwarder, "dcos-net.service",
        "sysctl: cannot stat /proc/sys/net/ipv6/conf/spartan/disable_ipv6: "
          + "No such file or directory")
    ),
    (
      "net-network-manager",
      logs(
        .dnsForwarder, "dcos-net.service",
        "FileExistsError: [Errno 17] File exists: '/opt/mesosphere/etc/dcos-net.conf'")
    ),
    (
      "registry-not-recovered",
      logs(
        .mesosMaster, "dcos-mesos-master.service",
        "F1225 18:33:03.503707    61 master.cpp:1661] Recovery failed: Failed to recover "
          + "registrar: Failed to perform fetch within 1mins")
    ),
    (
      "agent-incompatible",
      logs(
        .mesosAgent, "dcos-mesos-slave.service",
        "E1225 20:53:54.352648 25663 slave.cpp:8355] EXIT with status 1: Failed to perform "
          + "recovery: Configuration change not permitted under 'additive' policy: Value of "
          + "scalar resource 'mem' decreased from 2048 to 1024", on: agent)
    ),
  ]

  /// A journal line and the ID of the known fault that it indicates, if any.
  struct JournalSample: Sendable {
    let id: String?
    let component: HealthComponent
    let line: String

    init(_ id: String?, _ component: HealthComponent, _ line: String) {
      self.id = id
      self.component = component
      self.line = line
    }
  }

  private static let unresolvedZooKeeper =
    "W1225 20:53:36.469451 23733 zookeeper.cpp:124] zookeeper_init failed: Invalid argument ; "
    + "retrying in 1 second"

  /// Lines recorded from Mesos 1.11.0, OpenJDK and kmod, with the paths of a node.
  private static let recordedLines: [JournalSample] = [
    .init("zookeeper-names", .mesosMaster, unresolvedZooKeeper),
    .init("zookeeper-names", .mesosAgent, unresolvedZooKeeper),
    .init(
      "agent-incompatible", .mesosAgent,
      "E1225 18:25:09.493605  1862 slave.cpp:8355] EXIT with status 1: Failed to perform "
        + "recovery: Incompatible agent info detected. "),
    .init(
      "disk-full", .mesosMaster,
      "E1225 20:54:13.568729 26038 replica.cpp:774] EXIT with status 1: Failed to recover the "
        + "log: IO error: /var/lib/dcos/mesos/master/replicated_log/MANIFEST-000001: "
        + "No space left on device"),
    .init(
      "disk-full", .mesosAgent,
      "F1225 20:54:16.657845 26076 slave.cpp:8387] CHECK_SOME(state::checkpoint(path, "
        + "bootId.get())): Failed to write temporary file '/var/lib/mesos/slave/meta/UXkV3k': "
        + "No space left on device "),
    .init(
      "read-only", .mesosMaster,
      "E1225 20:54:27.658077 26103 replica.cpp:774] EXIT with status 1: Failed to recover the "
        + "log: IO error: /var/lib/dcos/mesos/master/replicated_log/LOCK: Read-only file system"),
    .init(
      "read-only", .mesosAgent,
      "F1225 20:54:16.755018 26091 slave.cpp:8387] CHECK_SOME(state::checkpoint(path, "
        + "bootId.get())): Failed to create temporary file: Read-only file system "),
    .init(
      "exhibitor-noexec", .exhibitor,
      "java.lang.UnsatisfiedLinkError: /var/lib/dcos/exhibitor/tmp/jna1.tmp: "
        + "/var/lib/dcos/exhibitor/tmp/jna1.tmp: failed to map segment from shared object"),
    .init(
      "net-modules", .dnsForwarder,
      "modprobe: FATAL: Module ip_vs_wlc not found in directory /lib/modules/6.1.0"),
  ]

  /// Lines built from the format strings in the upstream files that each known fault cites.
  private static let quotedLines: [JournalSample] = [
    .init("address-changed", .dnsForwarder, "ERROR: IP address was changed 10.1.1.9 -> 10.1.1.50"),
    .init(
      "clock-inaccurate", .exhibitor,
      "Clock is less stable than allowed. Max estimated error exceeded by: 150000(usec)"),
    .init("mesos-dns-no-leader", .mesosDNS, "master detection timed out after 30s"),
    .init(
      "marathon-options", .marathon,
      "requirement failed: The flag '--default_accepted_resource_roles' has been removed in "
        + "Marathon 1.10.0; use --accepted_resource_roles_default_behavior, instead."),
  ]

  /// Lines of a normal start that resemble the message of a known fault.
  private static let healthyLines: [JournalSample] = [
    .init(nil, .dnsForwarder, "net.ipv6.conf.spartan.disable_ipv6 = 0"),
    .init(
      nil, .dnsForwarder, "Checking whether time is synchronized using the kernel adjtimex API."),
    .init(nil, .mesosMaster, "[INFO] Expected cluster size: 3"),
    .init(
      nil, .mesosMaster,
      "I1225 20:53:44.534456 24960 registrar.cpp:416] Successfully recovered registrar"),
    .init(
      nil, .marathon,
      "Warning: Migration is already in progress; /migration-in-progress node already exists"),
  ]

  @Test func eachSampleJournalLineIdentifiesItsKnownFaultAndHealthyLinesIdentifyNone() {
    for sample in Self.recordedLines + Self.quotedLines + Self.healthyLines {
      let fault = KnownFaults.of(sample.component, journal: sample.line)
      #expect(fault?.id == sample.id, "\(sample.line)")
    }
  }

  @Test func unrecoveredMesosRegistryIsDiagnosedFromTheMastersMetricsAlone() {
    var sample = HealthSample()
    sample.answer("lxzk01", .mesosMaster) {
      $0.text = #"{"registrar/log/recovered":1.0,"master/elected":1.0}"#
    }
    #expect(sample.health.faultCode == .registryNotRecovered)
  }

  @Test(arguments: [
    #"Conflict. The container name "/dcos-genconf.1" is already in use by container "a"."#,
    "docker version requirement (>= 1.6): 0\nport 80 (adminrouter): nginx on 10.1.1.49",
  ])
  func errorThatOnlyResemblesAKnownFaultIsNotDiagnosedAsThatFault(_ observed: String) {
    #expect(KnownFaults.of(ForgeError(.step, "failed", observed: observed))?.id == nil)
  }

  /// Every master logs this while it waits for the others, and for one more pause once they serve.
  @Test(arguments: [(0, "dns-forwarder-down"), (600, "master-waits-for-all")])
  func aWaitForOtherMastersIsNoFaultWhileTheyHaveJustStarted(seconds: Int, fault: String) throws {
    let found = try diagnose { cluster in
      cluster.restartUnits(on: Self.master)
      try await cluster.clock.sleep(for: .seconds(seconds))
      cluster.log(
        Self.master, unit: "dcos-net.service",
        "Expected 3 servers and 1 leader, got 1 servers and 1 leaders")
      cluster.plant(.componentFails(Self.master, .dnsForwarder))
    }
    #expect(found?.id == fault)
  }
}
