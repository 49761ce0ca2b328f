import Testing

@testable import ForgeDCOS
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of `prompt.sh` on a master where a prompt is due, and then with each condition spoiled.
@Suite(.limited(.io), .needs(.sandbox)) struct PromptScriptTests {
  /// A systemctl whose units are the lines `NAME ACTIVE SUB` of `/var/stub/states`. Each has been
  /// in its state for the milliseconds in `/var/stub/age`.
  private static let systemctl = """
    case $1 in
      list-units)
        while read -r unit state; do echo "$unit loaded $state x"; done </var/stub/states ;;
      show)
        read -r up _ </proc/uptime
        since=$(((10#${up/./} * 10 - $(</var/stub/age)) * 1000))
        sed -n "s/^$4 .* /SubState=/p" /var/stub/states
        echo RestartUSec=15s
        printf "%s=$since\\n" InactiveExitTimestampMonotonic ExecMainStartTimestampMonotonic ;;
      *)
        echo "systemctl $*" >>/var/stub/calls
        [ ! -e /var/stub/deny ] || { echo denied; exit 1; } ;;
    esac
    """

  /// A name server on dcos-net's addresses, whose responses have `/var/stub/records` records.
  private static let forwarder = """
    for n in 1 2 3; do ip address add 198.51.100.$n/32 dev lo; done
    python3 -c 'import os, select, socket
    servers = [socket.socket(type=socket.SOCK_DGRAM) for _ in range(3)]
    for n, server in enumerate(servers): server.bind((f"198.51.100.{n + 1}", 53))
    if os.fork(): os._exit(0)
    while server := select.select(servers, [], [])[0][0]:
        query, peer = server.recvfrom(512)
        server.sendto(query[:7] + bytes([int(open("/var/stub/records").read())]) + query[8:], peer)
    ' >/dev/null 2>&1

    """

  private static let exhibitor = "/var/stub/answers/127.0.0.1:8181_exhibitor_v1_cluster_"
  private static let summary = "/var/stub/answers/127.0.0.1:5050_master_state-summary"
  private static let log = "/var/lib/dcos/exhibitor/zookeeper/transactions/version-2/log.1"

  /// A prompt, how to make it due, and the ways in which its conditions can fail.
  struct Case: Sendable, CustomTestStringConvertible {
    var unit: String
    var action: StartupPrompt.Action
    var setup = ""
    var call: String?
    var spoilers: [String]

    var testDescription: String { "\(action) \(unit)" }
  }

  private static func set(_ unit: String, _ state: String) -> String {
    "sed -i 's/^dcos-\(unit) .*/dcos-\(unit) \(state)/' /var/stub/states"
  }

  private static let cases = [
    Case(
      unit: "exhibitor", action: .startZooKeeper,
      spoilers: [
        "echo EXHIBITOR_BACKEND=ZK >/opt/mesosphere/etc/exhibitor",
        #"sed -i 's/"state":0/"state":1/' \#(exhibitor)state"#,
        #"sed -i 's/"restarts":true/"restarts":false/' \#(exhibitor)state"#,
        "rm \(exhibitor)state", "echo 26000 >/var/stub/age", "rm \(log)", "rm /usr/bin/ss",
        set("exhibitor.service", "deactivating stop-sigterm"),
      ]),
    Case(
      unit: "marathon", action: .wake, setup: set("marathon.service", "activating auto-restart"),
      call: "try-restart --no-block",
      spoilers: [
        "echo 14100 >/var/stub/age", set("marathon.service", "inactive dead"),
        set("marathon.service", "activating start-pre"), set("net.service", "failed failed"),
        "sed -i /leader.mesos/d /etc/hosts", "echo nameserver 10.1.1.1 >/etc/resolv.conf",
        #"sed -i 's/"code":3/"code":2/' \#(exhibitor)status"#,
        "sed -i s/true/false/ \(exhibitor)status",
      ]),
    Case(
      unit: "gen-resolvconf", action: .rewriteResolvConf,
      setup: "echo nameserver 10.1.1.1 >/etc/resolv.conf", call: "restart",
      spoilers: [
        "echo nameserver 198.51.100.3 >/etc/resolv.conf", "echo 0 >/var/stub/records",
        "ip address delete 198.51.100.2/32 dev lo", set("gen-resolvconf.timer", "inactive dead"),
      ]),
    Case(
      unit: "mesos-dns", action: .restartMesosDNS, call: "try-restart --no-block",
      spoilers: [
        #"sed -i 's/"ip": ""/"ip": "10.1.1.49"/' /var/stub/answers/*marathon.mesos"#,
        "sed -i s/marathon/metronome/ \(summary)", "rm \(summary)",
        #"sed -i 's/"TASK_RUNNING":0/"TASK_RUNNING":10/' \#(summary)"#,
        set("mesos-dns.service", "inactive dead"),
      ]),
  ]

  /// Runs the script until it sends the prompt or, with a spoiler, for a single look.
  private func run(
    _ test: Case, spoiler: String? = nil, also: String = "", servingPeers: Int = 0
  ) async throws -> (records: [PromptRecord], calls: [String]) {
    let sandbox = try InstallSandbox()
    let node = sandbox.node
    try node.write("var/stub/server.py", InstallSandbox.server)
    try node.program("usr/local/sbin/systemctl", Self.systemctl)
    let units = ["exhibitor", "net", "marathon", "mesos-dns"].map { "dcos-\($0).service" }
    let files = [
      "/var/stub/states": (units + ["dcos-gen-resolvconf.timer"]).map { $0 + " active running\n" }
        .joined() + "dcos-gen-resolvconf.service inactive dead\n",
      "/var/stub/age": "0", "/var/stub/records": "1", Self.log: "",
      "/opt/mesosphere/etc/exhibitor": "EXHIBITOR_BACKEND=STATIC\n",
      "/etc/hosts": "127.0.0.1 ready.spartan\n127.0.0.1 leader.mesos\n",
      "/etc/nsswitch.conf": "hosts: files\n",
      "/etc/resolv.conf": (1...3).map { "nameserver 198.51.100.\($0)\n" }.joined(),
      Self.exhibitor + "state": #"{"switches":{"restarts":true},"state":0}"#,
      Self.exhibitor + "start": "{}",
      Self.exhibitor + "status": #"[{"code":3,"isLeader":true},{"code":3},{"code":3}]"#,
      "/var/stub/answers/127.0.0.1:8123_v1_hosts_marathon.mesos": #"[{"host": "", "ip": ""}]"#,
      Self.summary: #"{"frameworks":[{"name":"marathon","TASK_RUNNING":0}]}"#,
    ]
    for (path, text) in files { try node.write(String(path.dropFirst()), text) }
    let prompts = StartupPrompt.list(
      for: .master, DCOSVersion(1, 11, 13),
      in: .init(masters: 3, isNewEnsemble: false, startsAllAgents: true)
    ).filter { $0.action == test.action && $0.unit == "dcos-\(test.unit).service" }
    let request = PromptRequest(prompts, masters: Samples.spec.nodes(.master).map(\.address))
    let servers =
      switch test.action {
      case .startZooKeeper: sandbox.start("http", "127.0.0.1:8181")
      case .wake:
        sandbox.start("http", "127.0.0.1:8181")
          + sandbox.start("zookeeper", "127.0.0.1:2181", "Zxid: 0x1\nMode: follower\n")
      case .rewriteResolvConf: Self.forwarder
      case .restartMesosDNS:
        sandbox.start("http", "127.0.0.1:8123") + sandbox.start("http", "127.0.0.1:5050")
      }
    let script = request.script.replacing(
      #/\nlimit='?10'?\n/#, with: "\nlimit=\(spoiler == nil ? 300 : 0)\n")
    let peers = request.masters.suffix(servingPeers).map {
      sandbox.start("zookeeper", "\($0):2181", "Zxid: 0x1\nMode: follower\n")
    }
    let result = try await node.run(
      script, before: ([servers, test.setup, spoiler ?? also] + peers).joined(separator: "\n"))
    #expect(result.succeeded && result.standardError.isEmpty, "\(result.standardError)")
    return (request.report(of: result, on: Samples.name("lxzk01")), try node.takeCalls())
  }

  @Test(arguments: cases) func promptIsSentOnceItsConditionsHold(test: Case) async throws {
    let (records, calls) = try await run(test)
    let unit = "dcos-\(test.unit).service"
    #expect(records.map(\.unit) == [unit] && records.map(\.reason) == [""])
    #expect(calls == (test.call.map { ["systemctl --job-mode=fail \($0) \(unit)"] } ?? []))
  }

  @Test(arguments: cases.flatMap { test in test.spoilers.map { (test, $0) } })
  func promptIsNotSentIfOneConditionFails(test: Case, spoiler: String) async throws {
    let (records, calls) = try await run(test, spoiler: spoiler)
    #expect(records.isEmpty && calls.isEmpty)
  }

  @Test func masterWithoutDataIsPromptedOnlyIfBothOthersServe() async throws {
    // The other masters run in the same sandbox, so their ports are hidden from this one's `ss`.
    let change = """
      rm \(Self.log)
      printf '#!/bin/sh\\necho ":8181 "' >/usr/local/sbin/ss
      chmod +x /usr/local/sbin/ss
      """
    let both = try await run(Self.cases[0], also: change, servingPeers: 2)
    let one = try await run(Self.cases[0], spoiler: change, servingPeers: 1)
    #expect(both.records.count == 1 && one.records.isEmpty)
  }

  @Test func refusedPromptIsReportedWithItsReason() async throws {
    let wake = try await run(Self.cases[1], also: "touch /var/stub/deny")
    #expect(wake.records.map(\.reason) == ["denied"])
    let start = try await run(Self.cases[0], also: "rm \(Self.exhibitor)start")
    #expect(start.records.first?.reason.contains("404") == true)
  }
}
