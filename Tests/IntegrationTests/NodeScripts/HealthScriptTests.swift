import Testing

@testable import ForgeDCOS
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the health script against stubs of the programs of real DC/OS.
@Suite(.limited(.io), .needs(.sandbox)) struct HealthScriptTests {
  private let sandbox: InstallSandbox
  private let master = Samples.spec.nodes(.master)[0]

  init() throws {
    sandbox = try InstallSandbox()
    try sandbox.node.write("var/stub/server.py", InstallSandbox.server)
    try sandbox.node.makeDirectory("opt/mesosphere/active/dcos-config")
    try sandbox.node.program("usr/local/sbin/iptables", "echo -N DOCKER")
    try systemd(wants: ["dcos-net.service": "active running"])
    try loadPacketFilter()
  }

  private func loadPacketFilter() throws {
    try sandbox.node.write("etc/dcosforge/filter.sh", "digest=x\n")
    try sandbox.node.write(
      "etc/systemd/system/multi-user.target.wants/dcosforge-filter.service", "x")
    try sandbox.node.write("run/dcosforge-filter", "digest=x\ncreate\n")
    try sandbox.node.program("usr/local/sbin/ipset", "echo create")
  }

  /// Creates the only units that the stub `systemctl` knows, each with its state and substate.
  private func systemd(wants units: [String: String], release: String = "1.11.2") throws {
    try sandbox.node.write("opt/mesosphere/etc/dcos-version.json", #"{"version": "\#(release)"}"#)
    for name in units.keys {
      try sandbox.node.write("etc/systemd/system/dcos.target.wants/\(name)", "")
    }
    try sandbox.node.write("var/stub/states", units.map { "\($0) loaded \($1)\n" }.joined())
    try sandbox.node.program(
      "usr/local/sbin/systemctl",
      """
      \(NodeStubs.systemd219)
      while read -r unit load active sub status properties; do
        [[ " $* " == *" $unit "* ]] || continue
        [ "$status" != start ] || sub+=' start'
        [ $1 = show ] || { echo "$unit $load $active $sub What it is"; continue; }
        printf '%s\\n' Id=$unit LoadState=$load ActiveState=$active SubState=$sub \\
          ExecMainStatus=$status $properties ''
        check_properties $unit
      done </var/stub/states
      """)
  }

  private func health(before: String = "") async throws -> NodeHealth {
    let request = HealthRequest(role: .master, address: master.address, seconds: 60)
    let result = try await sandbox.node.run(request.script, before: before)
    let seen = NodeObservation(
      machine: .domain(.running), reading: .success(try HealthReport(result, on: master.name)))
    return NodeHealth(seen, of: master, version: DCOSVersion(1, 11, 2), ClockComparison([]))
  }

  private func cosmos() throws -> String {
    try sandbox.answer("127.0.0.1:7070", "/capabilities", "{}")
    return sandbox.start("http", "127.0.0.1:7070")
  }

  @Test(arguments: [("Started |exit|Started ", HealthState.fail), ("exit|Started |Started ", .ok)])
  func whilePoststartChecksAreRunningTheirPreviousResultIsReported(
    journal: String, state: HealthState
  ) async throws {
    try systemd(wants: ["dcos-checks-poststart.service": "active running"])
    let lines = journal.replacing("exit", with: "x: main process exited, code=exited, status=2/X")
      .replacing("Started ", with: "Started DC/OS Poststart Checks.").replacing("|", with: "\n")
    try sandbox.node.program("usr/local/sbin/journalctl", "echo '\(lines)'")
    try sandbox.node.program(
      "opt/mesosphere/bin/dcos-shell", #"echo '{"status":2,"checks":{"x":{"status":2}}}'; exit 2"#)
    #expect(try await health()[.nodeChecks]?.state == state)
  }

  @Test func poststartChecksJustQueuedByTheirTimerCountAsHealthy() async throws {
    try systemd(wants: ["dcos-checks-poststart.service": "inactive dead start"])
    #expect(try await health()[.nodeChecks]?.state == .ok)
  }

  @Test(arguments: [false, true]) func portProbesReportBlockedPortsAndSkipLeadersQuorumPort(
    onCoreOS: Bool
  ) async throws {
    if onCoreOS { try sandbox.node.imitateCoreOS() }
    try sandbox.node.write("etc/mesosphere/roles/master", "")
    var request = HealthRequest(role: .master, address: master.address, seconds: 60)
    request.targets = [
      .init(Samples.address("10.1.1.50"), ports: [2181, 2888, 3888]),
      .init(Samples.address("10.1.1.51"), ports: [2181, 2888]),
      .init(Samples.address("10.1.2.1"), ports: [5051]),
      .init(Samples.address("10.1.3.1"), ports: [5051]),
    ]
    let servers = [
      ("49:2181", "follower"), ("50:2181", "leader"), ("51:2181", "follower"), ("50:3888", ""),
    ]
    .map { sandbox.start("zookeeper", "10.1.1.\($0)", "Mode: \($1)\n") }
    let routes = """
      ip route add blackhole 10.1.2.1
      ip rule add priority 2 table local; ip rule del priority 0
      ip rule add priority 1 dport 2888 prohibit
      ip link add v0 type veth peer name v1; ip link set v0 up; ip link set v1 up
      ip route add 10.1.3.1 dev v0; ip neighbour add 10.1.3.1 lladdr 02:00:00:00:00:01 dev v0

      """
    // The ZooKeeper leader's port 2888 is blocked too, so its absence from the expected failures
    // shows that it was not probed.
    let expected = [
      "10.1.1.51:2888 1 Permission denied", "10.1.2.1:5051 1 Invalid argument",
      "10.1.3.1:5051 124 ",
    ]
    let failedPortProbes = try await withGrowingTimeout(
      from: 11,
      { (seconds: Int) async throws -> [String] in
        request.seconds = seconds
        let result = try await sandbox.node.run(
          request.script, before: servers.joined() + routes)
        let report = try HealthReport(result, on: master.name)
        return report.failedPortProbes.map { "\($0.server):\($0.port) \($0.status) \($0.error)" }
          .sorted()
      }, until: { $0 == expected })
    #expect(failedPortProbes == expected)
  }

  /// A slow server also delays small requests, which distinguishes it from packet loss. The
  /// iptables rules drop either large requests or large responses.
  @Test(
    .needs(.virtualNetwork),
    arguments: [("", "0"), ("", "1.5"), ("--dport", "0"), ("--sport", "0")])
  func lossOfLargePacketsIsDetectedInBothDirectionsAndNotConfusedWithSlowServer(
    direction: String, delay: String
  )
    async throws
  {
    try systemd(wants: ["dcos-net.service": "active running"])
    try sandbox.node.write("etc/mesosphere/roles/master", "")
    var request = HealthRequest(role: .master, address: master.address, seconds: 60)
    request.targets = [.init(Samples.address("10.1.1.13"), ports: [5051])]
    let rule = """
      ip link set lo mtu 1500
      /host/usr/sbin/xtables-nft-multi iptables -A INPUT -p tcp \(direction) 5051 \
        -m length --length 1401: -j DROP

      """
    let before = sandbox.start("http", "10.1.1.13:5051", delay) + (direction.isEmpty ? "" : rule)
    let expected = direction.isEmpty ? [] : [1500]
    let sizes = try await withGrowingTimeout(
      from: 11,
      { (seconds: Int) async throws -> [Int] in
        request.seconds = seconds
        let result = try await sandbox.node.run(request.script, before: before)
        return try HealthReport(result, on: master.name).failedPortProbes.compactMap(
          \.lostPacketSize)
      }, until: { $0 == expected })
    #expect(sizes == expected)
  }

  @Test(arguments: [0, 1]) func stateSummaryIsQueriedOnlyOnLeadingMesosMaster(elected: Int)
    async throws
  {
    try sandbox.answer("10.1.1.49:5050", "/metrics/snapshot", #"{"master\/elected":\#(elected).0}"#)
    try sandbox.answer("10.1.1.49:5050", "/master/state-summary", "{}")
    let request = HealthRequest(role: .master, address: master.address, seconds: 60)
    let result = try await sandbox.node.run(
      request.script, before: sandbox.start("http", "10.1.1.49:5050"))
    #expect(
      try HealthReport(result, on: master.name).probes[.mesosSummary]?.text
        == (elected == 1 ? "{}" : nil))
  }

  /// An agent's entry has the fields that Mesos 1.11.0 sends.
  @Test func stateSummaryOfFiveThousandAgentsIsRead() async throws {
    let room =
      #"{"disk":2048.0,"mem":1024.0,"gpus":0.0,"cpus":2.0,"ports":"[1025-2180, 2182-3887]"}"#
    let states = "STAGING STARTING RUNNING KILLING FINISHED KILLED FAILED LOST ERROR UNREACHABLE"
    let fields =
      ["", "used_", "offered_", "unreserved_"].map { #""\#($0)resources":\#(room),"# }.joined()
      + states.split(separator: " ").map { #""TASK_\#($0)":0,"# }.joined()
      + #""capabilities":[\#(String(repeating: #""RESERVATION_REFINEMENT","#, count: 8))"X"],"#
    let agents = (0..<5000).map {
      #"{"id":"d29c2875-6aa9-47c9-9849-820842400528-S\#($0)","hostname":"10.1.1.13","port":5051,"#
        + #""pid":"slave(1)@10.1.1.13:5051","attributes":{"a":"{x,y}"},\#(fields)"active":true}"#
    }
    let summary = #"{"frameworks":[],"slaves":[\#(agents.joined(separator: ","))]}"#
    try #require(summary.utf8.count > 4 << 20)
    try sandbox.answer("10.1.1.49:5050", "/metrics/snapshot", #"{"master\/elected":1.0}"#)
    try sandbox.answer("10.1.1.49:5050", "/master/state-summary", summary)
    let request = HealthRequest(role: .master, address: master.address, seconds: 300)
    let result = try await sandbox.node.run(
      request.script, before: sandbox.start("http", "10.1.1.49:5050"))
    struct Summary: Decodable {
      struct Agent: Decodable { var pid: String, active: Bool }
      var slaves: [Agent]
    }
    let text = try HealthReport(result, on: master.name).probes[.mesosSummary]?.text ?? ""
    #expect(ReportText.decode(Summary.self, from: text, valueLimit: .max)?.slaves.count == 5000)
  }

  @Test func cosmosProbeSendsRequiredMediaType() async throws {
    let part = try await health(before: try cosmos())[.otherUnits]
    #expect(part?.state == .ok, "\(String(describing: part))")
  }

  @Test(arguments: [(1, HealthState.ok), (9, .fail)])
  func etcdIsUnhealthyOnlyAfterRepeatedFailedProbes(failures: Int, state: HealthState) async throws
  {
    try systemd(wants: ["dcos-etcd.service": "active running"], release: "2.2.1")
    try sandbox.answer("10.1.1.49:2379", "/health", "unavailable \(failures)")
    let servers = try cosmos() + sandbox.start("http", "10.1.1.49:2379")
    #expect(try await health(before: servers)[.otherUnits]?.state == state)
  }

  /// The unit was skipped by its condition, was stopped, or never started.
  @Test(arguments: [("no", 9, HealthState.ok), ("yes", 9, .fail), ("no", 0, .fail)])
  func inactiveUnitCountsAsHealthyOnlyIfItsStartConditionWasFalse(
    result: String, time: Int, state: HealthState
  )
    async throws
  {
    let etcd = "inactive dead 0 ConditionResult=\(result) ConditionTimestampMonotonic=\(time)"
    try systemd(
      wants: ["dcos-net.service": "active running", "dcos-etcd.service": etcd], release: "2.1.3")
    let node = try await health(before: try cosmos())
    #expect(node[.otherUnits]?.state == state)
    let problem: String? = state == .ok ? nil : "dcos-etcd.service is not active"
    #expect(node.replicas?.databaseProblem == problem)
  }

  /// DC/OS 1.12.4 has no dcos-diagnostics-mesos-state unit, and a site may add its own units.
  @Test func healthScriptChecksExactlyTheUnitsThatDCOSTargetWants() async throws {
    try systemd(wants: ["dcos-cosmos.service": "active running"], release: "1.12.4")
    try sandbox.node.remove("etc/systemd/system/dcos.target.wants/dcos-net.service")
    #expect(try await health(before: try cosmos())[.otherUnits]?.state == .ok)
    try systemd(wants: ["dcos-cosmos.service": "active running", "site.service": "failed failed 1"])
    let part = try await health(before: try cosmos())[.otherUnits]
    #expect(part?.state == .warn && part?.evidence.hasPrefix("site.service has failed") == true)
  }

  @Test(arguments: ["dcos-diagnostics", "dcos-log-master", "dcos-telegraf", "dcos-calico-felix"])
  func daemonInCrashLoopIsReportedAsFailure(_ name: String) async throws {
    try systemd(
      wants: [
        "dcos-net.service": "active running",
        "\(name).service": "activating auto-restart 1 Restart=always",
      ])
    let part = try await health(before: try cosmos())[.otherUnits]
    #expect(part?.state == .fail)
    #expect(part?.evidence == "\(name).service keeps failing, last exit status 1")
  }

  @Test(arguments: ["dcos-log-master.socket", "dcos-docker-gc.timer"])
  func failedSocketOrTimerDoesNotHideStateOfOtherUnits(_ name: String) async throws {
    try systemd(wants: [name: "failed failed", "dcos-net.service": "failed failed 3"])
    let node = try await health(before: try cosmos())
    #expect(node[.firewall]?.state == .ok)
    #expect(node[.otherUnits]?.evidence.contains("\(name) has failed") == true)
    #expect(node[.dnsForwarder]?.evidence.contains("dcos-net.service is stopped") == true)
  }

  @Test(arguments: [
    ("/var/lib/dcos", true), ("/var/lib/dcos/exhibitor", true), ("/dcos/volume7", true),
    ("/var/lib/mesos/slave/slaves", true), ("/var/lib/dcos/a disk", true),
    ("/var/lib/mesos/slave/slaves/S0/sandbox", false), ("/var/lib/docker/containers/1/shm", false),
    ("/var/lib/other", false),
  ])
  func fullFileSystemBelowADirectoryOfDCOSIsNamedOnce(_ path: String, _ counts: Bool) async throws {
    let fill = """
      mkdir -p '\(path)' /var/lib/mesos/again && mount -t tmpfs -o size=8k full '\(path)'
      head -c 8192 /dev/zero >'\(path)/big'
      \(counts ? "mount --bind '\(path)' /var/lib/mesos/again" : "")

      """
    let part = try #require(try await health(before: fill)[.disk])
    let full = part.evidence.split(separator: "; ").filter { $0.contains(/^\/(var.|dcos)/) }
    #expect(full == (counts ? ["\(path) has 0% of its space left"] : []))
  }

  @Test(arguments: [("Input/output error", HealthState.fail), ("No such file or directory", .ok)])
  func diskCheckFailsOnIOErrorButNotOnMissingPath(_ error: String, _ state: HealthState)
    async throws
  {
    try sandbox.node.program(
      "usr/local/sbin/stat",
      """
      [ $1 != -f ] || { echo / 9 9 9 9 xfs; exit; }
      echo "stat: cannot stat '$2': \(error)" >&2; exit 1
      """)
    #expect(try await health()[.disk]?.state == state)
  }

  @Test(arguments: [
    ("curl", HealthComponent.marathon), ("curl", .mesosMaster), ("systemctl", .nodeChecks),
    ("stat", .disk), ("ip", .address), ("iptables", .firewall), ("getent", .dnsForwarder),
    ("perl python3 python2 python timedatectl", .clock),
  ])
  func healthCheckShowsErrorOutputWhenProgramThatItRunsIsBroken(
    _ names: String, _ check: HealthComponent
  ) async throws {
    try sandbox.node.program("opt/mesosphere/bin/detect_ip", "echo 10.1.1.49")
    try sandbox.node.program("var/stub/broken", "echo no libc >&2; exit 127")
    let before = "for name in \(names); do ln -sf /var/stub/broken /usr/local/sbin/$name; done"
    let part = try #require(try await health(before: before + "; hash -r")[check])
    let state: HealthState = check == .address || check == .firewall ? .warn : .unknown
    #expect(part.state == state && part.evidence.hasSuffix(": no libc"), "\(part)")
  }

  @Test func httpProbeThatTimesOutInABatchIsRetriedOnItsOwn() async throws {
    try sandbox.answer("10.1.1.49:8080", "/v2/leader", #"{"leader":"y"}"#)
    // Make the batch of HTTP probes time out by stubbing `stdbuf`, under which only the curl
    // process for the whole batch runs.
    try sandbox.node.program(
      "usr/local/sbin/stdbuf",
      #"for url; do [[ $url != *://* ]] || printf 'curl: (28)\n000 2 %s\n' $url; done"#)
    let node = try await health(before: sandbox.start("http", "10.1.1.49:8080"))
    #expect(node[.marathon]?.state == .ok)
  }

  /// When all HTTP probes share one curl, each URL gets a third of the timeout, 20 seconds here.
  @Test func queryOfSlowMesosLeaderIsRetriedWithLongerTimeout() async throws {
    try sandbox.answer(
      "10.1.1.49:5050", "/metrics/snapshot",
      #"{"master/elected":1.0,"registrar/log/recovered":1.0,"registrar/state_fetch_ms":12.2}"#)
    try sandbox.node.program(
      "usr/local/sbin/curl",
      """
      [[ $* =~ -m.([0-9]+).*:5050/metrics ]] && ((BASH_REMATCH[1] <= 20)) && exit 28
      exec /usr/bin/curl "$@"
      """)
    let part = try await health(before: sandbox.start("http", "10.1.1.49:5050"))[.mesosMaster]
    #expect(part?.evidence == "leader, replicated log recovered")
  }

  /// Their unit has no `Type=`, so systemd reports it as active while the checks run.
  @Test func poststartChecksThatAreStillRunningCountAsHealthy() async throws {
    try systemd(wants: ["dcos-checks-poststart.service": "active running"])
    #expect(try await health()[.nodeChecks]?.state == .ok)
  }

  /// The exit statuses and outputs match those of dcos-check-runner at commit 261cfa38.
  @Test(arguments: [
    (1, "", HealthState.unknown, "no config"),
    (3, #"{"checks":{"etcd":{"status":3,"output":"refused"}}}"#, .unknown, "etcd: refused"),
    (
      3,
      #"{"checks":{"xz":{"status":3,"output":"command [xz] exceeded timeout 1s and was "#
        + #"killed"}}}"#, .warn, "xz: command [xz] exceeded"
    ),
    (
      3,
      #"{"checks":{"a":{"status":2,"output":"x"},"xz":{"status":3,"output":"command [xz] "#
        + #"exceeded timeout 1s and was killed"}}}"#, .fail, "a: x"
    ),
    (
      0, #"{"error":"One or more requested checks failed to execute.","checks":["xz: no file"]}"#,
      .unknown, "failed to execute. xz: no file"
    ),
  ])
  func dcosCheckRunnerOutputDeterminesHealthStateAndItsExplanation(
    _ status: Int, _ output: String, _ state: HealthState, _ evidence: String
  ) async throws {
    try systemd(wants: ["dcos-checks-poststart.service": "failed failed \(max(status, 1))"])
    try sandbox.node.program(
      "opt/mesosphere/bin/dcos-shell", "echo '\(output)'; echo no config >&2; exit \(status)")
    let part = try #require(try await health()[.nodeChecks])
    #expect(part.state == state && part.evidence.contains(evidence), "\(part)")
  }

  /// A leader returns 5.7 KB of metrics per framework. Mesos 1.5 escapes the slashes in names.
  @Test(arguments: ["/", #"\/"#])
  func metricsOfLeaderWithManyFrameworksAreParsed(slash: String) async throws {
    let frameworks = (0..<9000).map { #""master/frameworks/spark/F\#($0)/calls/accept":1.0"# }
    let metrics =
      [#""master/elected":1.0"#] + frameworks
      + [#""registrar/log/recovered":1.0"#, #""registrar/state_fetch_ms":12.2"#]
    try sandbox.answer(
      "10.1.1.49:5050", "/metrics/snapshot",
      "{\(metrics.joined(separator: ","))}".replacing("/", with: slash))
    let part = try await health(before: sandbox.start("http", "10.1.1.49:5050"))[.mesosMaster]
    #expect(part?.evidence == "leader, replicated log recovered")
  }

  @Test func oversizedHTTPResponseFailsTheHealthCheckInsteadOfBeingTruncated() async throws {
    let padding = String(repeating: " ", count: 300_000)
    try sandbox.answer("10.1.1.49:8080", "/v2/leader", "x" + padding + #"{"leader":"y"}"#)
    let part = try await health(before: sandbox.start("http", "10.1.1.49:8080"))[.marathon]
    #expect(part?.state == .fail && part?.evidence.contains("larger than 262144 bytes") == true)
  }

  /// Calico adds thousands of rules after those of the INPUT chain. Port 2380 belongs to etcd,
  /// which DC/OS has included since 2.1.
  @Test(arguments: [
    ("2.1.2", 2380, HealthState.fail), ("1.11.2", 2380, .ok), ("1.11.2", 80, .fail),
  ])
  func firewallCheckFailsOnlyForPortsThatInstalledVersionUses(
    _ release: String, _ port: Int, _ state: HealthState
  ) async throws {
    try systemd(wants: ["dcos-net.service": "active running"], release: release)
    try sandbox.node.program(
      "usr/local/sbin/iptables",
      """
      echo -N DOCKER; echo -A INPUT -p tcp -m tcp --dport \(port) -j DROP
      printf -- '-A cali-fw-%s -m conntrack --ctstate INVALID -j DROP\\n' {1..30000}
      """)
    #expect(try await health()[.firewall]?.state == state)
  }
}
