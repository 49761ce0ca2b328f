import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the packet filter in the kernel, with a second network namespace as the other machines.
@Suite(.limited(.io), .needs(.sandbox), .needs(.virtualNetwork), .needs(.ipset))
struct FilterScriptTests {
  private static let (peer, stranger, listed) = ("10.1.1.13", "10.1.1.200", "10.1.1.201")
  private static let (stranger6, listed6) = ("fd00::200", "fd00::201")

  /// Connects the node's `$link` to the other machines, which `outside COMMAND…` runs on.
  private static let network = """
    ip address del 10.1.1.49/32 dev lo
    unshare --net sleep 1000 >/dev/null 2>&1 & other=$!
    until [ "$(readlink /proc/$other/ns/net)" != "$(readlink /proc/$$/ns/net)" ]; do :; done
    outside() { nsenter --target $other --net "$@"; }
    ip link add $link type veth peer name eth0 netns $other
    ip address add 10.1.1.49/24 dev $link; ip address add fd00::49/64 dev $link nodad
    ip address add 198.51.100.1/32 dev lo
    for each in \(peer) \(stranger) \(listed); do outside ip address add $each/24 dev eth0; done
    for each in \(stranger6) \(listed6); do outside ip address add $each/64 dev eth0 nodad; done
    ip link set $link up; outside ip link set eth0 up
    outside ip route add 198.51.100.1 dev eth0 via 10.1.1.49
    ping_node() { for each in 10.1.1.49 fd00::49; do outside ping -c 1 -w 60 $each; done >/dev/null; }
    """

  /// Prints each `SOURCE>TARGET>PORT` that arrives. A closed port answers at once, with a reset.
  private static let probe = """
    import select, socket, sys
    tried = {}
    for each in sys.argv[1:]:
        source, target, port = each.split(">")
        client = socket.socket(socket.AF_INET6 if ":" in source else socket.AF_INET)
        client.bind((source, 0))
        client.setblocking(False)
        client.connect_ex((target, int(port)))
        tried[client] = each
    select.select([], [], [], 1.5)
    print(*(tried[client] for client in select.select([], list(tried), [], 0)[1]))
    """

  private func request(_ role: NodeRole = .master, isRecorded: Bool = true) -> FilterRequest {
    var spec = Samples.spec
    spec.network.allowed = [
      Samples.allowed(Self.listed, roles: [.master], ports: (1...9).map { $0 * 1000...$0 * 1000 }),
      Samples.allowed(Self.listed6, roles: [.master, .bootstrap]),
    ]
    var node = spec.nodes[1]
    node.role = role
    return FilterRequest(PacketFilter(spec), for: node, ssh: spec.ssh, isRecorded: isRecorded)
  }

  /// Runs `commands`, in which `apply` sends the request and `state` prints the filter's state.
  private func run(
    _ commands: String, _ request: FilterRequest? = nil, link: String = "eth0",
    in sandbox: NodeSandbox? = nil
  ) async throws -> [String] {
    let sandbox = try sandbox ?? NodeSandbox()
    try sandbox.link(["unshare", "nsenter", "ipset"])
    try sandbox.link(["iptables", "ip6tables"].flatMap { [$0, "\($0)-restore"] })
    try sandbox.unit("dcosforge-sets", active: "inactive", file: "enabled")
    try sandbox.write("apply", (request ?? self.request()).script)
    try sandbox.write(
      "state", NodeScript.libraries(["filter"]) + "\nfilter_state")
    try sandbox.write("probe", Self.probe)
    let result = try await sandbox.run(
      """
      set -e; link=\(link)
      \(Self.network)
      apply() { bash /apply >/report; }
      state() { bash /state | cut -d ' ' -f 1; }
      probe() { ping_node; outside python3 /probe "$@"; }
      \(commands)
      """)
    try #require(result.succeeded, "\(result.standardError)")
    return result.standardOutput.split(separator: "\n", omittingEmptySubsequences: false)
      .dropLast().map(String.init)
  }

  @Test(arguments: zip(NodeRole.allCases, ["eth0", "br-ex", "ens3", "eth0"]))
  func nodeAcceptsOnlyNodesListedSourcesSSHAndAPublicAgentsTaskPorts(role: NodeRole, link: String)
    async throws
  {
    var expected: [String: Bool] = [:]
    for source in [Self.peer, Self.stranger, Self.listed, Self.stranger6, Self.listed6] {
      for port in [22, 80, 1000, 2181, 5051, 9000, 32000, 32001, 61001] {
        for target in source.contains(":") ? ["fd00::49"] : ["10.1.1.49", "198.51.100.1"] {
          let isOnOwnAddress =
            role == .publicAgent && ![5051, 32001, 61001].contains(port)
            || role == .master && source == Self.listed && [1000, 9000].contains(port)
          expected["\(source)>\(target)>\(port)"] =
            source == Self.peer || port == 22 || source == Self.listed6 && !role.isAgent
            || isOnOwnAddress && target != "198.51.100.1"
        }
      }
    }
    let probe = "probe " + expected.keys.map(\.shellQuoted).joined(separator: " ")
    let arrived = try await run("\(probe); apply; \(probe)", request(role), link: link)
      .map { Set($0.split(separator: " ").map(String.init)) }
    #expect(arrived == [Set(expected.keys), Set(expected.filter(\.value).keys)])
  }

  @Test(arguments: [
    "iptables -t mangle -F", "ip6tables -t mangle -F", "iptables -t mangle -I PREROUTING -j ACCEPT",
    "iptables -t mangle -I DCOSFORGE-OUTSIDE -p tcp -j RETURN", "rm /run/dcosforge-filter",
    "ipset add dcosforge-nodes 10.1.1.200", "rm /etc/systemd/system/*.wants/dcosforge-filter*",
  ])
  func changeToTheLiveRulesIsSeenAndUndone(change: String) async throws {
    let lines = try await run(
      """
      state; apply; state; \(change); state; apply; state
      probe '\(Self.stranger)>10.1.1.49>80' '\(Self.stranger6)>fd00::49>80'
      iptables -t mangle -S | grep -c -- '-j DCOSFORGE$'
      """)
    #expect(lines == ["absent", "loaded", "unloaded", "loaded", "", "2"])
  }

  @Test(arguments: [true, false])
  func erasedFilterIsLoadedFromTheSavedFileOnlyWithoutARecord(keeps: Bool) async throws {
    let sandbox = try NodeSandbox()
    let other = FilterRequest(
      PacketFilter(Samples.spec), for: Samples.spec.nodes[1], ssh: Samples.spec.ssh,
      isRecorded: !keeps)
    try sandbox.write("other", other.script)
    let connection = "\(Self.listed)>10.1.1.49>1000"
    let lines = try await run(
      "apply; iptables -t mangle -F; bash /other >/report; state; probe '\(connection)'",
      in: sandbox)
    #expect(lines == ["loaded", keeps ? connection : ""])
  }

  @Test func savedFileLoadsTheFilterAfterABootAndASecondRequestChangesNothing() async throws {
    let sandbox = try NodeSandbox()
    _ = try await run("apply", in: sandbox)
    let unit = sandbox.read("etc/systemd/system/dcosforge-filter.service") ?? ""
    let start = try #require(unit.firstMatch(of: /ExecStart=(.*)/)?.1)
    let lines = try await run(
      """
      rm /run/dcosforge-filter; \(start); state; probe '\(Self.stranger)>10.1.1.49>80'
      apply; cat /report
      """, in: sandbox)
    #expect(lines.prefix(2) == ["loaded", ""] && lines[2].hasSuffix(#""isChanged":false}"#))
  }

  /// Returns the command of a unit that the script has installed.
  private func command(_ key: String, of unit: String, in sandbox: NodeSandbox) throws -> String {
    let lines = (sandbox.read("etc/systemd/system/\(unit).service") ?? "").split(separator: "\n")
    return String(try #require(lines.first { $0.hasPrefix(key + "=") }).dropFirst(key.count + 1))
  }

  @Test func sitesSavedRulesLoadAtABootBeforeTheFilterDoes() async throws {
    let sandbox = try NodeSandbox()
    try sandbox.link(["iptables-save"])
    _ = try await run("apply; iptables-save -t mangle >/saved", in: sandbox)
    let sets = try command("ExecStartPre", of: "dcosforge-sets", in: sandbox)
    let restore = "iptables-restore </saved 2>/dev/null && echo loads || echo fails"
    #expect(try await run("\(restore); \(sets); \(restore)", in: sandbox) == ["fails", "loads"])
    #expect(try command("Before", of: "dcosforge-sets", in: sandbox).hasPrefix("iptables.service"))
    for unit in ["iptables", "ip6tables"] {
      let dropIn = sandbox.read("etc/systemd/system/\(unit).service.d/dcosforge.conf")
      #expect(dropIn == "[Service]\nExecStartPre=-\(sets)\n")
    }
  }

  @Test(arguments: ["ipset", "iptables-restore", "ip6tables-restore"])
  func filterThatCannotLoadAtABootLeavesOnlySSHOpenUntilItCan(missing: String) async throws {
    let sandbox = try NodeSandbox()
    _ = try await run("apply", in: sandbox)
    let start = try command("ExecStart", of: "dcosforge-filter", in: sandbox)
    let tried = [Self.peer, Self.stranger].flatMap { ["\($0)>10.1.1.49>22", "\($0)>10.1.1.49>80"] }
    let probe =
      "probe '\(Self.stranger6)>fd00::49>80' " + tried.map(\.shellQuoted).joined(separator: " ")
    let lines = try await run(
      """
      mv /usr/bin/\(missing) /away; ! \(start) 2>/dev/null; state; \(probe)
      mv /away /usr/bin/\(missing); apply; state; \(probe)
      """, in: sandbox
    ).map { Set($0.split(separator: " ").map(String.init)) }
    #expect(lines == [["failed"], [tried[0], tried[2]], ["loaded"], Set(tried.prefix(3))])
  }

  @Test func bootWithoutIptablesStopsTheServices() async throws {
    let sandbox = try NodeSandbox()
    _ = try await run("apply", in: sandbox)
    let start = try command("ExecStart", of: "dcosforge-filter", in: sandbox)
    try sandbox.program("usr/local/sbin/systemctl", "echo \"$*\"\n")
    let lines = try await run("rm /usr/bin/iptables*; ! \(start) 2>/dev/null", in: sandbox)
    let patterns = try #require(lines.first).split(separator: " ").dropFirst(2).map(String.init)
    #expect(lines.count == 1 && lines[0].hasPrefix("stop --no-block "))
    // systemd 219 takes a pattern without a unit's type for a service's.
    #expect(patterns.allSatisfy { $0.contains(/\.(service|socket|target|timer)$/) })
    for unit in ["docker.service", "dcos.target", "dcos-net.service", "dcos-signal.timer"] {
      let isStopped = patterns.contains { unsafe fnmatch($0, unit, 0) == 0 }
      #expect(isStopped, "\(unit)")
    }
  }

  @Test func allowedPortIsOpenOnAddressesThatTheOperatorAddsButNotOnThoseOfDCOS() async throws {
    let sandbox = try NodeSandbox()
    _ = try await run("apply", in: sandbox)
    let follow = try command("ExecStart", of: "dcosforge-sets", in: sandbox)
    let targets = (1...5).map { "\(Self.listed)>203.0.113.\($0)>1000" }
    let lines = try await run(
      """
      outside ip route add 203.0.113.0/24 via 10.1.1.49
      ip link add minuteman type veth peer name vtep1024
      ip link set minuteman up; ip link set vtep1024 up
      ip address add 203.0.113.1/32 dev lo; apply
      \(follow) >/dev/null 2>&1 &
      ip route add local 203.0.113.3 dev minuteman; ip address add 203.0.113.4/32 dev vtep1024
      ip address add 203.0.113.5/32 dev minuteman; ip address add 203.0.113.2/32 dev lo
      until ipset -q test dcosforge-own 203.0.113.2; do sleep 0.05; done
      probe \(targets.map(\.shellQuoted).joined(separator: " ")) '\(Self.listed)>203.0.113.1>80'
      state
      """, in: sandbox)
    #expect(
      lines.map { $0.split(separator: " ").sorted() } == [
        targets.prefix(2).map { $0[...] }, ["loaded"],
      ])
  }

  @Test func portOfTheOwnSSHConnectionStaysOpenWhateverTheClusterFileSays() async throws {
    let lines = try await run(
      """
      SSH_CONNECTION='10.1.1.1 40000 10.1.1.49 2200' bash -c 'env -i bash /apply >/report; true'
      probe '\(Self.stranger)>10.1.1.49>2200' '\(Self.stranger)>10.1.1.49>22'
      """)
    #expect(lines == ["\(Self.stranger)>10.1.1.49>2200"])
  }

  /// The first rule is Calico's (`StaticManglePreroutingChain` in felix's `rules/static.go`).
  @Test func nodeInUseListsItsClientsAndIsClosedOnlyWithConsentEvenBehindCalico() async throws {
    let sandbox = try NodeSandbox()
    try sandbox.write("var/lib/dcosforge/generated", "inputs\n")
    try sandbox.write("close", request().script)
    try sandbox.write(
      "talk",
      """
      import select, socket, subprocess
      run = lambda line: subprocess.run(line, shell=True, check=True)
      server = socket.create_server(("", 8080))
      client = subprocess.Popen("nsenter --target $other --net python3 /client",
          shell=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
      connection = server.accept()[0]
      def arrives():
          client.stdin.write(b"x\\n")
          client.stdout.readline()
          print(bool(select.select([connection], [], [], 1.5)[0] and connection.recv(9)), flush=True)
      run("bash /apply >/report")
      arrives()
      run("bash /close >/dev/null; iptables -t mangle -I PREROUTING -j cali-PREROUTING")
      arrives()
      """)
    try sandbox.write(
      "client",
      """
      import socket, sys
      server = socket.create_connection(("10.1.1.49", 8080), None, ("\(Self.stranger)", 0))
      for line in sys.stdin:
          server.send(b"x")
          print(flush=True)
      """)
    let lines = try await run(
      """
      iptables -t mangle -N cali-PREROUTING
      iptables -t mangle -A cali-PREROUTING -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
      ip link add vtep1024 type veth peer name vtep-peer; ip link set vtep1024 up
      ip route add \(Self.stranger) dev vtep1024 table 42
      other=$other python3 /talk; state; cat /report
      """, request(isRecorded: false), in: sandbox)
    #expect(lines.prefix(3) == ["True", "False", "loaded"])
    let result = CommandResult(
      status: .exited(0), standardOutput: lines.dropFirst(3).joined(separator: "\n"))
    let report = try FilterReport(result, on: Samples.name("lxzk01"))
    let cut = report.connections(refusedBy: request().filter, on: .master)
    #expect(report.state == .absent)
    #expect(cut?.map { "\($0.source):\($0.port)" } == ["\(Self.stranger):8080"])
  }
}
