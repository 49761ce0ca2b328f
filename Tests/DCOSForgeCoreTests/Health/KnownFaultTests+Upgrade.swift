@testable import ForgeDCOS
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestSamples
@testable import ForgeWorld

extension KnownFaultTests {
  static let upgradeInjections: [(id: String, plant: FaultInjection)] = [
    (
      "master-waits-for-all",
      logs(
        .mesosMaster, "dcos-mesos-master.service",
        "Exception: Expected 3 servers and 1 leader, got 2 servers and 1 leaders")
    ),
    (
      "marathon-migration",
      logs(
        .marathon, "dcos-marathon.service",
        "mesosphere.marathon.MigrationFailedException: Migration Failed: Migration is already in "
          + "progress; /migration-in-progress node already exists")
    ),
    (
      "marathon-older",
      logs(
        .marathon, "dcos-marathon.service",
        "Migration from Version(18, 0, 0, PERSISTENCE_STORE) is not supported as it is newer than "
          + "Version(17, 0, 0, PERSISTENCE_STORE).")
    ),
    (
      "marathon-options",
      logs(
        .marathon, "dcos-marathon.service",
        "[scallop] Error: Unknown option 'metrics_averaging_window'")
    ),
    (
      "marathon-options",
      logs(
        .marathon, "dcos-marathon.service",
        "proxy_events has been removed as of 1.8.0. It has the following description:")
    ),
    (
      "mesos-master-older",
      logs(
        .mesosMaster, "dcos-mesos-master.service",
        "E1225 20:54:13.485478 26020 master.cpp:1680] Master is missing the following minimum "
          + "capabilities: AGENT_DRAINING. See the following documentation for steps to safely "
          + "recover from this state: http://mesos.apache.org/documentation/latest/downgrades")
    ),
    (
      "docker-cluster-store",
      logs(
        .docker, "docker.service",
        "Host-discovery and overlay networks with external k/v stores are deprecated. "
          + "The 'cluster-advertise', 'cluster-store', and 'cluster-store-opt' options "
          + "have been removed"
      )
    ),
    (
      "telegraf-ownership",
      .faults(
        [
          .reports(
            Samples.name("lxzk02"), record: "units",
            json: #"{"record":"units","status":0,"error":"","text":"Id=dcos-telegraf.service\n"#
              + #"LoadState=loaded\nActiveState=failed\nSubState=auto-restart\nRestart=always\n"}"#)
        ],
        journal: (
          "dcos-telegraf.service",
          "rm: cannot remove '/run/dcos/telegraf/dcos_statsd.sock': Permission denied"
        ))
    ),
    ("activation-torn", setUp("Unable to swap active packages. Needed file /opt/x doesn't exist.")),
    ("installation-not-served", setUp("Unable to fetch package mesos--1: HTTP Error 404")),
  ]

  /// Returns the error of a failed installation whose setup journal ends with `line`.
  private static func setUp(_ line: String) -> FaultInjection {
    let text = InstallReport.text(
      .init(state: "failed", status: 1, dcos: "installing", roles: "slave", journal: line))
    do throws(ForgeError) {
      _ = try InstallRequest(Samples.installation()).report(
        of: CommandResult(status: .exited(0), standardOutput: text), on: Samples.name("lxb001"))
      return .error(ForgeError(.internalFault, "no failure"))
    } catch { return .error(error) }
  }
}
