import Foundation
import Testing

@testable import ForgeFiles
@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of `tunnel`, `endpoints` and `dcos-cli` with three masters, whose sshd forwards no ports.
@Suite(
  .limited(.io), .needs(.sshd, .virtualNetwork, .namespaces, .curl, .python),
  .timeLimit(.minutes(10)))
struct TunnelCommandTests {
  enum Cluster: CaseIterable { case built, imported }

  /// An Admin Router that logs each request. It responds with the body, or else with its address.
  private static let router = #"""
    import http.server, sys
    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        def do_GET(self):
            body = self.rfile.read(int(self.headers["Content-Length"] or 0)) or sys.argv[1].encode()
            self.send_response(401 if self.path == "/capabilities" else 200)
            if self.path == "/echo":
                self.end_headers()
                for line in self.rfile:
                    self.wfile.write(line)
                return
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)
        do_POST = do_GET
    server = http.server.ThreadingHTTPServer((sys.argv[1], 80), Handler)
    server.socket.listen(64)
    server.serve_forever()
    """#

  private static let prelude = #"""
    exec 2>&1
    trap 'echo "failed: $BASH_COMMAND"; tail -n 20 out errors' ERR
    export PATH=$PWD/bin:${1%/*}:/usr/sbin:/usr/bin:/bin DCOSFORGE_STATE_DIR=$PWD/s
    get() { curl -qsS --noproxy '*' "$@"; }
    program() { mkdir -p bin; printf '#!/bin/sh\n%s\n' "$2" >"bin/$1"; chmod +x "bin/$1"; }
    exits() { local status=0; "${@:2}" || status=$?; [ $status = $1 ]; }
    await() { until "$@" >/dev/null 2>&1; do kill -0 $!; sleep 0.05; done; }
    for n in 1 2 3; do
      ip address add 10.9.0.$n/32 dev lo
      python3 router.py 10.9.0.$n 2>>requests &
      routers[n]=$!
      await get 10.9.0.$n
    done
    open_tunnel() {
      : >out
      dcosforge tunnel >>out 2>errors &
      tunnel=$!
      await grep -q Mesos out
      url=$(grep -om 1 'http://127.0.0.1:[0-9]*' out)
    }

    """#

  /// Runs a script in the masters' network. By default, no master is too slow for the tunnel.
  private func expectSuccess(
    of script: String, on cluster: Cluster = .built, answer: String = "5m"
  ) async throws {
    let network = try await NetworkNamespace()
    let server = try await SSHServer(
      ["DisableForwarding yes"], prefix: network.prefix, address: "0.0.0.0", port: 22)
    try await Executable.inDirectory { tool in
      var file = "version: 1\ncluster: north\nlimits: {answer: \(answer)}\n"
      var nodes = "nodes:\n"
      let state = try StateDirectory(
        root: tool.directory.appending(path: "s").path, cluster: "north")
      for number in 1...3 {
        nodes += "- {names: m\(number), role: master, address: 10.9.0.\(number)}\n"
        try state.adopt(server.host, of: Samples.name("m\(number)"), generation: 1)
      }
      try PrivateFile.write(server.user.privateKeyFile.utf8, to: state.userKeyPath)
      switch cluster {
      case .built:
        file += "network: {cidr: 10.9.0.0/24, gateway: 10.9.0.254}\n"
        nodes += "- {names: boot, role: bootstrap, address: 10.9.0.9}\n"
      case .imported:
        file += "imported: {cluster_id: \(UUID().uuidString.lowercased()), "
        file += "ssh: {config_file: ssh_config}}\n"
        try tool.write("* \(server.host.publicLine)\n", to: "known")
        try tool.write(
          "IdentityFile \(state.userKeyPath)\nUserKnownHostsFile \(tool.directory.path)/known\n",
          to: "ssh_config")
      }
      try tool.write(file + nodes, to: "dcosforge.yaml")
      try tool.write(Self.router, to: "router.py")
      let result = try await LocalProgram.run(
        network.prefix + [
          "/usr/bin/unshare", "--pid", "--mount-proc", "--fork", "--kill-child", "/bin/bash",
          "-Eeuc", Self.prelude + script, "bash", Executable.path,
        ], directory: tool.directory.path)
      #expect(result.succeeded, "\(result.standardOutput)")
    }
    withExtendedLifetime(server) {}
    try await network.remove()
  }

  @Test(arguments: Cluster.allCases)
  func tunnelCarriesBodiesAndManyStreamsAndKeepsItsAddress(_ cluster: Cluster) async throws {
    try await expectSuccess(
      of: #"""
        open_tunnel
        head -c 3000000 /dev/urandom >sent
        get --data-binary @sent "$url/" | cmp - sent
        for n in {1..12}; do
          exec {stream}<>"/dev/tcp/127.0.0.1/${url##*:}"
          printf 'GET /echo HTTP/1.1\r\nHost: %s\r\n\r\n' "${url#http://}" >&$stream
          while read -ru $stream line && [ "$line" != $'\r' ]; do :; done
          echo "line $n" >&$stream
          read -ru $stream line
          [ "$line" = "line $n" ]
        done
        kill -INT $tunnel; wait $tunnel
        before=$url
        open_tunnel
        [ "$url $(get "$url")" = "$before 10.9.0.1" ]
        """#, on: cluster)
  }

  @Test func tunnelServesNeitherAnotherUserNorAnotherSite() async throws {
    try await expectSuccess(
      of: #"""
        open_tunnel
        stranger() { setpriv --reuid=54321 --regid=54321 --clear-groups "$@"; }
        stranger curl -qs --noproxy '*' "$url/refused" | grep 'only the user who started it'
        send='printf "GET /refused HTTP/1.1\r\nHost: 127.0.0.1:$0\r\n\r\n" >/dev/tcp/127.0.0.1/$0'
        kill -STOP $tunnel; await grep stopped /proc/$tunnel/status
        stranger bash -c "$send" "${url##*:}"
        kill -CONT $tunnel
        get -H "Host: rebound.example:${url##*:}" "$url/refused" | grep 'answers only to'
        get "$url/first" --next --noproxy '*' -H 'Origin: http://other.example' "$url/refused" |
          grep 'other sites'
        [ "$(get "http://[::ffff:127.0.0.1]:${url##*:}/" -H "Host: ${url#http://}")" = 10.9.0.1 ]
        grep /first requests; exits 1 grep /refused requests
        """#)
  }

  @Test(arguments: Cluster.allCases)
  func tunnelLeavesAMasterThatIsSilentOrHasNoAdminRouter(_ cluster: Cluster) async throws {
    try await expectSuccess(
      of: #"""
        open_tunnel
        first=$(get -f --retry 20 "$url")
        iptables -w -A INPUT -d "$first" -j DROP
        second=$(get -f --retry 20 "$url")
        kill "${routers[${second##*.}]}"; wait "${routers[${second##*.}]}" || true
        [ "$(get -f --retry 20 -d body "$url/posted")" = body ]
        [ "$(grep -c /posted requests)" = 1 ]
        await grep "now leads to m$((6 - ${first##*.} - ${second##*.}))" errors
        """#, on: cluster, answer: "10s")
  }

  @Test func tunnelSaysWhyNoMasterRespondsAndReadsKeysAgain() async throws {
    try await expectSuccess(
      of: #"""
        open_tunnel
        mv s/north/id_ed25519 key
        get "$url" | grep "m3: .*SSH keys"
        mv key s/north/id_ed25519
        [ "$(get "$url")" = 10.9.0.1 ]
        kill "${routers[@]}"; wait "${routers[@]}" || true
        get -i "$url" >response
        grep '502 Bad Gateway' response; grep 'm2: Admin Router refuses' response
        exits 5 dcosforge tunnel 2>errors
        grep 'no dashboard responds' errors
        """#)
  }

  @Test(arguments: Cluster.allCases)
  func endpointsAsksEachMasterOverSSH(_ cluster: Cluster) async throws {
    try await expectSuccess(
      of: #"""
        iptables -w -A INPUT -d 10.9.0.3 -p tcp --dport 22 -j REJECT --reject-with tcp-reset
        dcosforge endpoints >out 2>errors
        [ "$(grep -c ' yes$' out) $(grep -c 'no: connection refused$' out)" = '2 6' ]
        grep 'warning: .*m3' errors
        kill "${routers[@]}"; wait "${routers[@]}" || true
        exits 5 dcosforge endpoints -o json >out 2>errors
        [ "$(grep -c '"answers" : false' out)" = 12 ]
        """#, on: cluster)
  }

  @Test func browserAndDCOSCLIShareOneTunnelThatOutlastsTheFirstCommand() async throws {
    try await expectSuccess(
      of: #"""
        program xdg-open 'curl -qs --noproxy "*" "$1" >opened'
        program dcos 'printf "<%s>" "$@" "$KEPT"; curl -qs --noproxy "*" "$3"; exit 77'
        setup() { KEPT=x exits 77 dcosforge dcos-cli "$@" -- '--username=a b' >out 2>errors; }
        setup --port 8000
        [ "$(<out)" = '<cluster><setup><http://127.0.0.1:8000><--username=a b><x>10.9.0.1' ]
        grep 'requires a login' errors
        dcosforge endpoints --open 2>errors &
        browser=$!
        await grep 10.9.0.1 opened
        open_tunnel
        setup
        grep -F "<$url><--username=a b><x>10.9.0.1" out
        kill -INT $browser; wait $browser
        await get -f "$url"
        """#)
  }

  @Test func portOfAnotherProgramIsNotGivenToTheDCOSCLI() async throws {
    try await expectSuccess(
      of: #"""
        program dcos 'touch ran'
        python3 -m http.server -b 127.0.0.1 8000 2>/dev/null &
        await get 127.0.0.1:8000
        exits 3 dcosforge dcos-cli --port 8000 2>errors
        grep 'a program of yours listens there' errors
        [ ! -e ran ]
        """#)
  }

  @Test func relayWorksInABashWithoutSockets() async throws {
    let script = NodeScript.file("relay.sh")
    try await expectSuccess(
      of: "relay=\(("bash_has_sockets() { false; }\n" + script).shellQuoted)\n" + #"""
        bash -c "$relay" relay 10.9.0.2 80 >out < <(printf 'GET / HTTP/1.0\r\n\r\n'; sleep 600)
        grep '^+HTTP/1.1 200' out; grep -x 10.9.0.2 out
        bash -c "$relay" relay 10.9.0.2 80 </dev/null
        exits 7 bash -c "$relay" relay 10.9.0.2 81 </dev/null
        """#)
  }
}
