import Testing

@testable import ForgeDCOS
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the scripts that query DC/OS's components, against stub servers.
@Suite(.limited(.io), .needs(.sandbox)) struct ReadScriptTests {
  private let sandbox: InstallSandbox
  private let master = Samples.spec.nodes(.master)[0]

  init() throws {
    sandbox = try InstallSandbox()
    try sandbox.node.write("var/stub/server.py", InstallSandbox.server)
  }

  @Test(arguments: [false, true])
  func diagnosticBundleIncludesZooKeeperSrvrResponse(onCoreOS: Bool) async throws {
    if onCoreOS { try sandbox.node.imitateCoreOS() }
    let request = EvidenceRequest(
      role: .master, version: DCOSVersion(1, 11, 2), address: master.address)
    let result = try await sandbox.node.run(
      request.script,
      before: sandbox.start("zookeeper", "10.1.1.49:2181", "Mode: leader\n"))
    let part = EvidenceReport(result.standardOutput).parts.first { $0.name == "zookeeper-srvr" }
    #expect(part?.text.hasPrefix("Mode: leader") == true)
  }

  @Test func brokenPythonOnCoreOSIsNotMistakenForFailureOfQueriedServers() async throws {
    try sandbox.node.imitateCoreOS()
    try sandbox.node.program("opt/mesosphere/bin/python3", "echo ImportError >&2; exit 1")
    try sandbox.node.write("etc/resolv.conf", "nameserver 10.1.1.49\n")
    let reading = try await health()
    #expect(
      reading.zooKeeper == nil && reading.failedPortProbes.isEmpty && reading.nameServers.isEmpty)
    #expect(reading.zooKeeperFailure?.contains("ImportError") == true)
    let result = try await sandbox.node.run(QuorumRequest(masters: [master.address]).script)
    let error = #expect(throws: ForgeError.self) { try QuorumReport(result, on: master.name) }
    #expect(error?.observed.contains("ImportError") == true)
  }

  private static let getMaster = #"/master/api/v1?{"type":"GET_MASTER"}"#

  private func list(only id: String? = nil, before: String = "") async throws -> AgentsReport {
    let result = try await sandbox.node.run(
      AgentsRequest(at: master.address, only: id).script, before: before)
    return try AgentsRequest(at: master.address).report(of: result, on: master.name)
  }

  @Test func listAgentsFollowsRedirectToLeadingMaster() async throws {
    try sandbox.answer("10.1.1.49:5050", Self.getMaster, "redirect 10.1.1.50:5050")
    try sandbox.answer("10.1.1.50:5050", Self.getMaster, "{}")
    try sandbox.answer("10.1.1.49:5050", "/master/slaves", "redirect 10.1.1.50:5050")
    try sandbox.answer("10.1.1.50:5050", "/master/slaves", SampleOutput.slaves)
    let listing = try await list(
      before: sandbox.start("http", "10.1.1.49:5050") + sandbox.start("http", "10.1.1.50:5050"))
    #expect(listing.source == "10.1.1.50" && listing.agents?.count == 3)
    // A master that keeps redirecting to itself yields no list.
    try sandbox.answer("10.1.1.49:5050", "/master/slaves", "redirect 10.1.1.49:5050")
    #expect(try await list(before: sandbox.start("http", "10.1.1.49:5050")).agents == nil)
    #expect(try await list().source.contains("connection refused"))
  }

  @Test(arguments: [("a1-S0", 0), ("S0&x=[1-9]", 3), ("", 3)])
  func listAgentsFiltersByIDOnlyIfIDIsURLSafe(id: String, listed: Int) async throws {
    try sandbox.answer("10.1.1.49:5050", Self.getMaster, "{}")
    try sandbox.answer("10.1.1.49:5050", "/master/slaves", SampleOutput.slaves)
    try sandbox.answer("10.1.1.49:5050", "/master/slaves?slave_id=a1-S0", #"{"slaves":[]}"#)
    let listing = try await list(only: id, before: sandbox.start("http", "10.1.1.49:5050"))
    #expect(listing.agents?.count == listed)
  }

  @Test func listAgentsReturnsAll400AgentsWithEscapedAttributes() async throws {
    let agents = (0..<400).map { index in
      #"{"id":"S\#(index)","hostname":"10.2.\#(index / 250).\#(index % 250)","active":true,"#
        + #""attributes":{"rack":"a\\b \"c\" \u00e9 é"},"resources":{"cpus":2.5,"mem":512}}"#
    }
    try sandbox.answer("10.1.1.49:5050", Self.getMaster, "{}")
    try sandbox.answer(
      "10.1.1.49:5050", "/master/slaves",
      "{\"slaves\":[" + agents.joined(separator: ",\n\t") + "]}")
    let listing = try await list(before: sandbox.start("http", "10.1.1.49:5050"))
    #expect(listing.agents?.count == 400)
    guard case .joined = listing.standing(of: Samples.address("10.2.1.149")) else {
      Issue.record("the last one is not there")
      return
    }
  }

  private func ask(_ question: ClusterQuery, before: String = "") async throws -> CommandResult {
    try await sandbox.node.run(
      question.request(at: master.address).script, before: before)
  }

  /// A Mesos master that is not the leader redirects both GET and POST requests to the leader.
  @Test func clusterQueriesSucceedThroughAMasterThatIsNotTheLeader() async throws {
    let question = Self.getMaster
    for path in ["/master/state-summary", question] {
      try sandbox.answer("10.1.1.49:5050", path, "redirect 10.1.1.50:5050")
    }
    try sandbox.answer(
      "10.1.1.50:5050", "/master/state-summary",
      #"{"slaves":[{"id":"S0","hostname":"10.1.1.13"}],"#
        + #""frameworks":[{"id":"F0","name":"x \"y\" é"}]}"#
    )
    try sandbox.answer("10.1.1.50:5050", question, #"{"get_master":{"master_info":{"id":"M0"}}}"#)
    try sandbox.answer(
      "10.1.1.49:8123", "/v1/hosts/master.mesos", #"[{"host":"master.mesos.","ip":"10.1.1.50"}]"#)
    try sandbox.answer("10.1.1.49:8080", "/v2/info", #"{"name":"marathon","ha":null}"#)
    let servers = ["10.1.1.49:5050", "10.1.1.50:5050", "10.1.1.49:8123", "10.1.1.49:8080"]
    let before = servers.map { sandbox.start("http", $0) }.joined()
    let nodes = try NodesReport(try await ask(.nodes, before: before), on: master).addingMasters(
      of: Samples.spec)
    #expect(nodes.leader == "10.1.1.50" && nodes.mesosDNSFailure == nil)
    #expect(nodes.members.map(\.id) == ["S0", "M0"])
    let services = try ServicesReport(try await ask(.services, before: before), on: master)
    #expect(services.services.map(\.name) == [#"x "y" é"#])
    let marathon = try MarathonReport(try await ask(.marathon, before: before), on: master)
    #expect(marathon.content.members.map(\.value) == [.null, .string("marathon")])
  }

  @Test func appAndJobDefinitionsAreReadUnchanged() async throws {
    let result = try await sandbox.readWorkloads(
      apps: DefinitionSamples.apps, jobs: DefinitionSamples.jobs)
    #expect(try Definitions(result, on: master) == DefinitionSamples.definitions())
  }

  /// The list exceeds the limits on bytes and JSON values that apply to all other responses.
  @Test func definitionsOfTenThousandAppsAreRead() async throws {
    let variables = (1...30).map { #""VARIABLE_\#($0)":"a value of usual length""# }
    let apps = (1...10_000).map {
      #"{"id":"/a\#($0)","env":{\#(variables.joined(separator: ","))}}"#
    }
    let result = try await sandbox.readWorkloads(
      apps: #"{"apps":[\#(apps.joined(separator: ","))]}"#, jobs: "[]")
    let size = result.standardOutput.utf8.count
    #expect((8 << 20..<QueryRequest<Definitions>(at: master.address).outputLimit).contains(size))
    #expect(try Definitions(result, on: master).all.count { $0.kind == .app } == 10_000)
  }

  @Test(arguments: ClusterQuery.allCases)
  func clusterQueryOnMasterWithoutDCOSReportsConnectionRefused(_ question: ClusterQuery)
    async throws
  {
    let result = try await ask(question)
    let error = #expect(throws: ForgeError.self) {
      switch question {
      case .nodes: _ = try NodesReport(result, on: master).addingMasters(of: Samples.spec)
      case .services: _ = try ServicesReport(result, on: master)
      case .marathon: _ = try MarathonReport(result, on: master)
      case .deployments: _ = try DeploymentsReport(result, on: master)
      case .workloads: _ = try WorkloadsReport(result, on: master)
      case .jobs: _ = try JobsReport(result, on: master)
      case .maintenance: _ = try MaintenanceSchedule(result, on: master)
      case .definitions: _ = try Definitions(result, on: master)
      case .settings: _ = try MesosSettings(result, on: master)
      case .agentState: _ = try AgentStateReport(result, on: master)
      }
    }
    #expect(error?.observed == "connection refused")
  }

  private func health(before: String = "", runsChecks: Bool = true) async throws -> HealthReport {
    let request = HealthRequest(
      role: .master, address: master.address,
      peers: [Samples.address("10.1.1.50"), Samples.address("10.1.1.51")],
      runsChecks: runsChecks, seconds: 60)
    let result = try await sandbox.node.run(request.script, before: before)
    return try HealthReport(result, on: master.name)
  }

  /// Repeats the request with a longer timeout while a busy machine leaves the report incomplete.
  private func readHealth(
    _ request: HealthRequest, before: String = "", until isComplete: (HealthReport) -> Bool
  ) async throws -> HealthReport {
    try await withGrowingTimeout(
      from: request.seconds,
      { (seconds: Int) async throws -> HealthReport in
        var longer = request
        longer.seconds = seconds
        let result = try await sandbox.node.run(longer.script, before: before)
        return try HealthReport(result, on: master.name)
      }, until: isComplete)
  }

  private func addToDCOSTarget(_ units: [String]) throws {
    for unit in units { try sandbox.node.write("etc/systemd/system/dcos.target.wants/\(unit)", "") }
  }

  @Test func healthOfNodeWithoutDCOSReportsEveryServiceDown() async throws {
    let reading = try await health()
    #expect(reading.installation.state == "absent")
    #expect(reading.probes.count == 9)
    #expect(reading.probes.values.allSatisfy { !$0.isGood && $0.status == 7 })
    #expect(reading.zooKeeper == .unreachable("connection refused"))
    #expect(reading.dns?.status != 0 && reading.checks?.status == 127)
  }

  /// The node has a hung mount, an unresponsive systemd, a full disk, no Docker and no curl.
  @Test(.timeLimit(.minutes(5))) func healthScriptReturnsPartialReportFromBadlyBrokenNode()
    async throws
  {
    for hanging in ["stat", "systemctl"] {
      try sandbox.node.program(
        "usr/local/sbin/\(hanging)", "trap '' TERM; sleep 1000; sleep 1000\n")
    }
    try sandbox.node.makeDirectory("opt/mesosphere/active/dcos-config")
    try sandbox.node.remove("usr/bin/curl")
    let before =
      "mount -t tmpfs -o size=4k tmpfs /tmp; cat /dev/zero >/tmp/x 2>/dev/null\n"
      + sandbox.start("zookeeper", "10.1.1.49:2181", "Mode: leader\n")
    let request = HealthRequest(role: .master, address: master.address, seconds: 10)
    let reading = try await readHealth(request, before: before) { report in
      guard report.zooKeeper?.mode == .leader, report.probes.count == 9 else { return false }
      return report.addresses != nil && report.docker != nil
    }
    #expect(reading.disks.isEmpty && reading.units.isEmpty)
    #expect(reading.zooKeeper?.mode == .leader)
    #expect(reading.addresses?.contains(master.address) == true)
    #expect(reading.probes.count == 9 && reading.probes.values.allSatisfy { $0.status == 127 })
    #expect(reading.docker?.error == "No such file or directory\n")
    let seen = NodeObservation(machine: .domain(.running), reading: .success(reading))
    let health = NodeHealth(
      seen, of: master, version: DCOSVersion(1, 11, 2), ClockComparison([]))
    #expect(health[.disk]?.state == .unknown && health[.docker]?.state == .fail)
    #expect(health[.disk]?.evidence.contains("may be hung") == true)
  }

  @Test(arguments: [false, true])
  func healthScriptReportsHangingServersAndReadOnlyMount(onCoreOS: Bool) async throws {
    if onCoreOS { try sandbox.node.imitateCoreOS() }
    try sandbox.node.write(
      "etc/resolv.conf", "search x\nnameserver 198.51.100.1\nnameserver 198.51.100.2\n")
    try sandbox.node.write(
      "var/stub/names.py",
      """
      import socket
      known, silent = [socket.socket(socket.AF_INET, socket.SOCK_DGRAM) for _ in range(2)]
      known.bind(("198.51.100.1", 53))
      silent.bind(("10.1.1.1", 53))
      open("/var/stub/ready", "w").close()
      while True:
          query, peer = known.recvfrom(512)
          if b"\\x05ready\\x07spartan\\0" in query:
              known.sendto(query, peer)
      """)
    let request = HealthRequest(
      role: .master, address: master.address,
      resolvers: [Samples.address("10.1.1.1")], seconds: 5)
    let before =
      sandbox.start("zookeeper", "10.1.1.49:2181")
        + """
        for address in 10.1.1.1 198.51.100.1 198.51.100.2; do
          ip address add $address/32 dev lo
        done
        python3 /var/stub/names.py &
        until [ -e /var/stub/ready ]; do sleep 0.1; done
        mount -t tmpfs -o ro tmpfs /opt
        SECONDS=0

        """
    let reading = try await readHealth(request, before: before) { report in
      guard report.zooKeeper == .hanging, !report.disks.isEmpty else { return false }
      return report.nameServers.count == 3
        && report.nameServers.contains(.init(server: "198.51.100.1"))
    }
    #expect(reading.zooKeeper == .hanging)
    #expect(reading.readOnly == ["/opt"] && !reading.disks.isEmpty)
    #expect(
      reading.nameServers.sorted { $0.server < $1.server } == [
        .init(server: "10.1.1.1", status: 142), .init(server: "198.51.100.1"),
        .init(server: "198.51.100.2", status: 1),
      ])
  }

  /// The systemd and Metronome stubs respond only after the other results have been printed.
  @Test func healthScriptPrintsEachResultAsSoonAsItIsReady() async throws {
    try sandbox.node.makeDirectory("opt/mesosphere/active/dcos-config")
    try sandbox.node.program(
      "usr/local/sbin/systemctl",
      """
      until grep -q '"record":"docker"' /var/stub/out; do sleep 0.05; done
      [ $1 = show ] || echo docker.service loaded active running Docker
      """)
    try sandbox.node.write(
      "var/stub/metronome.py",
      """
      import socket, time
      server = socket.create_server(("10.1.1.49", 9000))
      open("/var/stub/ready", "w").close()
      peer, _ = server.accept()
      peer.recv(4096)
      while '"name":"marathon"' not in open("/var/stub/out").read():
          time.sleep(0.05)
      peer.sendall(b"HTTP/1.0 200 OK\\r\\n\\r\\n[]")
      """)
    let request = HealthRequest(
      role: .master, address: master.address, seconds: 60)
    let result = try await sandbox.node.run(
      request.script + "\ncat /var/stub/out >&9",
      before: """
        python3 /var/stub/metronome.py &
        until [ -e /var/stub/ready ]; do sleep 0.1; done
        exec 9>&1 >/var/stub/out
        """)
    let reading = try HealthReport(result, on: master.name)
    #expect(reading.units["docker.service"]?.active == "active")
    #expect(reading.probes[.jobs]?.isGood == true && reading.probes.count == 9)
  }

  @Test(arguments: ["HUP", "TERM"])
  func nodeScriptThatIsSignaledDuringCleanupLeavesNoTemporaryDirectory(_ signal: String)
    async throws
  {
    try sandbox.node.program(
      "usr/local/sbin/rm", #"echo "$3" >/removed; kill -\#(signal) $$; exec /usr/bin/rm "$@""#)
    let task = QuorumRequest(masters: [master.address])
    _ = try await sandbox.node.run(task.script + "\necho left >$work/marker")
    let directory = try #require(sandbox.node.read("removed")).dropLast()
    #expect(directory.hasPrefix("/run/") && sandbox.node.read("\(directory)/marker") == nil)
  }

  /// An emulated or busy node needs 20 ms to start a process, and every query sends the script.
  @Test func readOnlyScriptsStayWithinProcessAndSizeBudgets() async throws {
    let request = HealthRequest(
      role: .master, address: master.address,
      peers: [Samples.address("10.1.1.50"), Samples.address("10.1.1.51")], runsChecks: false,
      seconds: 60)
    let masters = ["10.1.1.49", "10.1.1.50", "10.1.1.51"].map(Samples.address)
    let blueprint = Blueprint(Samples.wanted())
    let costs: [(any NodeTask, processes: Int, bytes: Int)] = [
      (request, 47, 45_000), (QuorumRequest(masters: masters), 13, 18_000),
      (blueprint.factsRequest(master), 30, 65_000),
    ]
    for (task, processes, bytes) in costs {
      // The last field of `/proc/loadavg` is the most recently assigned process ID.
      let result = try await sandbox.node.run(
        task.script + "\nread -r _ _ _ _ newest </proc/loadavg\necho $((newest - oldest))",
        before: "read -r _ _ _ _ oldest </proc/loadavg")
      let lines = result.standardOutput.split(separator: "\n")
      let started = try #require(lines.last.flatMap { Int($0) })
      #expect(started > 3 && started <= processes)
      #expect(task.script.utf8.count <= bytes)
    }
  }

  @Test(arguments: [0, 1, 2, 3])
  func healthScriptRerunsPoststartChecksOnlyIfTheirLastRunFailed(_ status: Int) async throws {
    try addToDCOSTarget(["dcos-checks-poststart.service"])
    try sandbox.node.program(
      "opt/mesosphere/bin/dcos-shell", #"echo '{"status":0,"checks":{"x":{"status":0}}}'"#)
    try sandbox.node.program(
      "usr/local/sbin/systemctl",
      """
      if [ $1 = list-units ]; then
        echo '* dcos-checks-poststart.service loaded failed failed Checks'
        exit
      fi
      printf 'ExecMainStatus=1\\nId=dcos-net.service\\n\\n'
      printf 'ExecMainStatus=%s\\nId=dcos-checks-poststart.service\\nActiveState=%s\\n\\n' \\
        \(status) \(status == 0 ? "inactive" : "failed")
      printf 'ExecMainStatus=2\\nId=dcos-exhibitor.service\\n'
      """)
    let reading = try await health(runsChecks: false)
    #expect(reading.checks?.status == (status == 0 ? nil : 0))
  }

  @Test func hangingPoststartChecksAreReportedAsTimedOut() async throws {
    try sandbox.node.program("opt/mesosphere/bin/dcos-shell", "exec sleep 1000")
    let request = HealthRequest(role: .agent, address: master.address, runsChecks: true, seconds: 2)
    let reading = try await readHealth(request) { $0.checks?.status == 124 }
    #expect(reading.checks?.status == 124)
  }

  @Test func healthScriptQueriesDetailsOnlyForUnitsThatAreNotActive() async throws {
    try sandbox.node.program(
      "usr/local/sbin/systemctl",
      """
      if [ $1 = list-units ]; then
        echo '  dcos-marathon.service    loaded active     running      Marathon'
        echo '* dcos-net.service         loaded activating auto-restart Net'
        exit
      fi
      while [ "$2" = -p ]; do shift 2; done; shift
      for unit; do
        printf 'ExecMainStatus=7\\nId=%s\\nLoadState=loaded\\nActiveState=inactive\\n\\n' $unit
      done
      """)
    try addToDCOSTarget(["marathon", "net", "cosmos", "oauth"].map { "dcos-\($0).service" })
    try sandbox.node.write("etc/systemd/system/dcos-cosmos.service", "")
    try sandbox.node.remove("var/stub/units/firewalld.service")
    let units = try await health(runsChecks: false).units
    #expect(units["dcos-marathon.service"]?.active == "active")
    #expect(units["dcos-oauth.service"]?.load == "not-found")
    #expect(
      units.filter { $0.value.mainStatus == 7 }.keys.sorted() == [
        "dcos-cosmos.service", "dcos-net.service",
      ])
  }

  @Test(arguments: [false, true])
  func healthOfInstalledMasterReportsStateOfEachComponent(onCoreOS: Bool) async throws {
    if onCoreOS { try sandbox.node.imitateCoreOS() }
    try sandbox.node.makeDirectory("opt/mesosphere/active")
    try addToDCOSTarget(DCOSUnit.list(for: .master, DCOSVersion(1, 11, 2)).map(\.name))
    try sandbox.node.makeDirectory("opt/mesosphere/packages/dcos-config--setup_1")
    try sandbox.node.write("opt/mesosphere/etc/dcos-version.json", #"{"version": "1.11.2"}"#)
    try sandbox.node.write("etc/mesosphere/roles/master", "")
    try sandbox.node.program(
      "opt/mesosphere/bin/dcos-shell",
      #"echo '{"status":0,"checks":{"x":{"status":0}}}'; echo "$*" >&2"#)
    try sandbox.node.program("usr/local/sbin/getent", "echo 127.0.0.1")
    try sandbox.answer("10.1.1.49:8080", "/v2/leader", #"{"leader":"10.1.1.49:8080"}"#)
    try sandbox.node.program(
      "usr/local/sbin/systemctl",
      """
      [ $1 = list-units ] || exit 1
      for unit; do echo "$unit loaded active running What it is"; done
      """)
    let reading = try await health(
      before: "ln -s ../packages/dcos-config--setup_1 /opt/mesosphere/active/dcos-config\n"
        + sandbox.start("http", "10.1.1.49:8080")
        + sandbox.start("zookeeper", "10.1.1.49:2181", "Mode: follower\n"))
    #expect(reading.installation.state == "installed" && reading.installation.roles == "master")
    #expect(reading.installation.release == "1.11.2")
    #expect(reading.installation.configuration == "dcos-config--setup_1")
    #expect(reading.zooKeeper?.mode == .follower)
    #expect(reading.probes[.marathon]?.isGood == true)
    #expect(reading.probes[.jobs]?.isGood == false)
    #expect(reading.dns == .init(status: 0, text: "127.0.0.1\n"))
    #expect(reading.checks?.status == 0 && reading.failedPortProbes.isEmpty)
    #expect(reading.checks?.error == "dcos-diagnostics check node-poststart\n")
    let units = DCOSUnit.list(for: .master, DCOSVersion(1, 11, 2)).map(\.name)
    #expect(Set(reading.units.keys) == Set(units + HealthProbe.hostUnits))
    let seen = NodeObservation(machine: .domain(.running), reading: .success(reading))
    let health = NodeHealth(
      seen, of: master, version: DCOSVersion(1, 11, 2), ClockComparison([]))
    #expect(health[.marathon]?.state == .ok && health[.dnsForwarder]?.state == .ok)
    #expect(health[.jobs]?.state == .fail && health[.nodeChecks]?.state == .ok)
  }
}
