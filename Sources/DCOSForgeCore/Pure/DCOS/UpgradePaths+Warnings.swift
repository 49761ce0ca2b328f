package import ForgeModel

extension UpgradePaths {
  /// Returns an upgrade's known problems and behavior changes, each as a sentence with its remedy.
  package static func warnings(from: DCOSVersion, to: DCOSVersion) -> [String] {
    guard from <= to else {
      return [
        "an older version may not read data stored by Marathon, Mesos and dcos-net: roll back "
          + "only if no \(from) master has been the leader; otherwise restore a snapshot, or "
          + "rebuild the cluster and restore the backup"
      ]
    }
    let faults = faults.filter { fault in
      from != to && fault.targets.contains { $0.contains(to) } && from >= fault.source
    }
    let changes = changes.filter { from < $0.release && to >= $0.release }
    return faults.map(\.text) + changes.map(\.text)
  }

  private struct KnownProblem: Sendable {
    /// The oldest version from which an upgrade has the problem.
    var source = DCOSVersion(1, 11, 0)
    var targets: [ClosedRange<DCOSVersion>]
    var text: String
  }

  /// The problems from DC/OS's release notes. Each range ends before the version listed as fixed.
  private static let faults = [
    KnownProblem(
      targets: [DCOSVersion(1, 13, 0)...DCOSVersion(1, 13, 0)],
      text: "Marathon in 1.13.0 may disrupt running services: use 1.13.1 or later"),
    KnownProblem(
      source: DCOSVersion(1, 13, 9), targets: [DCOSVersion(2, 0, 0)...DCOSVersion(2, 0, 3)],
      text: "dcos-net cannot read data stored by 1.13.9 and later: use 2.0.4 or later"),
    KnownProblem(
      targets: [DCOSVersion(2, 0, 0)...DCOSVersion(2, 0, 0)],
      text: "Marathon in 2.0.0 does not start if a deployment was in progress: use 2.0.1 or later"),
    KnownProblem(
      targets: [DCOSVersion(2, 0, 0)...DCOSVersion(2, 0, 1)],
      text: "Admin Router on agents needs a CPU with SSE 4.2: on other CPUs, use 2.0.2 or later"
    ),
    KnownProblem(
      targets: [
        DCOSVersion(1, 13, 0)...DCOSVersion(1, 13, 9), DCOSVersion(2, 0, 0)...DCOSVersion(2, 0, 5),
        DCOSVersion(2, 1, 0)...DCOSVersion(2, 1, 0),
      ],
      text: "agents may fail to start tasks because Telegraf's directories get the wrong owner: "
        + "press Ctrl-C while the first agent is upgrading, start a task on it, then run up again"),
    KnownProblem(
      targets: [
        DCOSVersion(1, 13, 9)...DCOSVersion(1, 13, 9), DCOSVersion(2, 0, 4)...DCOSVersion(2, 0, 4),
        DCOSVersion(2, 1, 0)...DCOSVersion(2, 1, 0),
      ],
      text: "Metronome may not show existing jobs: compare the list of jobs before and after the "
        + "upgrade"),
    KnownProblem(
      targets: [DCOSVersion(2, 2, 0)...DCOSVersion(2, 2, 0)],
      text: "the DC/OS maintainers advise against 2.2.0: use 2.2.1"),
  ]

  /// The behavior changes of each minor version, from the release notes, `gen/dcos-config.yaml` and
  /// the packages at the tags of `dcos/dcos`.
  private static let changes: [(release: DCOSVersion, text: String)] = [
    (
      DCOSVersion(1, 12, 0),
      "metrics come from Telegraf instead of dcos-metrics: check that your metrics consumers "
        + "still work"
    ),
    (
      DCOSVersion(1, 13, 0),
      "authentication moves to a new service with a database on the masters: all users must "
        + "log in again"
    ),
    (
      DCOSVersion(1, 13, 0),
      "Marathon does not start with removed options: check for them in "
        + "/var/lib/dcos/marathon/environment on the masters"
    ),
    (
      DCOSVersion(1, 13, 0),
      "Mesos no longer serves endpoints that end in .json: clients must drop the suffix"
    ),
    (
      DCOSVersion(2, 0, 0),
      "this version was tested only with Docker 18.09.9 and 19.03.5 on CentOS and RHEL 7: "
        + "install one of these Docker versions first"
    ),
    (
      DCOSVersion(2, 0, 0),
      "tasks run under a seccomp filter: set mesos_seccomp_enabled: 'false' to disable it"
    ),
    (
      DCOSVersion(2, 1, 0),
      "a Calico network is added: keep 172.29.0.0/16 free, or set another subnet in "
        + "calico_network_cidr"
    ),
    (
      DCOSVersion(2, 1, 0),
      "DC/OS writes cluster-store into /etc/docker/daemon.json on agents: leave it there, and stay "
        + "below Docker 23, which does not start with it"
    ),
    (
      DCOSVersion(2, 2, 0),
      "agents delete unused Docker images and containers: set enable_docker_gc: 'false' to "
        + "keep them"
    ),
  ]
}
