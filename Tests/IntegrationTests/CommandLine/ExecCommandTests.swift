import Foundation
import Testing

@testable import ForgeFiles
@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

@Suite(.limited(.io), .needs(.sshd), .timeLimit(.minutes(5))) struct SSHServerTests {
  /// Tests of `dcosforge exec` and `cp` against a real sshd.
  @Suite struct ExecCommandTests {
    /// Returns a cluster file whose only master is the test's SSH server.
    private func file(_ network: NetworkNamespace, _ server: SSHServer) -> String {
      let net = network.address.description.split(separator: ".").dropLast().joined(separator: ".")
      return """
        version: 1
        cluster: north
        network: {cidr: \(net).0/24, gateway: \(net).1}
        ssh: {port: \(server.port), user: \(SSHServer.account)}
        nodes:
        - {names: boot, role: bootstrap, address: \(net).9}
        - {names: m1, role: master, address: \(network.address)}

        """
    }

    private func withCluster(port: Int, _ body: (Executable) async throws -> Void) async throws {
      let network = try await NetworkNamespace()
      let server = try await SSHServer(
        prefix: network.prefix, address: network.address.description, port: port)
      try await Executable.inDirectory { program in
        try program.write(file(network, server), to: "dcosforge.yaml")
        let root = program.directory.appending(path: "s").path
        let directory = try StateDirectory(root: root, cluster: "north")
        try directory.adopt(server.host, of: Samples.name("m1"), generation: 1)
        try PrivateFile.write(server.user.privateKeyFile.utf8, to: directory.userKeyPath)
        try await body(program)
      }
      withExtendedLifetime(server) {}
      try await network.remove()
    }

    @Test(.needs(.virtualNetwork))
    func cpCopiesEveryFileWhateverTheEnvironmentHolds() async throws {
      try await withCluster(port: 22_024) { program in
        let script = #"""
          mkdir site; echo a >site/app.conf; echo b >site/seed.log
          export TAR_OPTIONS='--exclude=*.log' POSIXLY_CORRECT=1 TAPE=/dev/null GZIP=-x
          dcosforge cp --state-dir s -r site "m1:$PWD/there"
          dcosforge cp --state-dir s -r "m1:$PWD/there" back
          diff -r site there; diff -r site back
          """#
        let copied = try await program.runScriptWithToolOnPath(in: script)
        #expect(copied.succeeded, "\(copied)")
      }
    }

    @Test(.needs(.virtualNetwork))
    func execStopsAnEndlessCommandWhenItsOutputIsClosed() async throws {
      try await withCluster(port: 22_025) { program in
        let script = """
          dcosforge exec --state-dir s --timeout 1m m1 -- yes 2>said | head -n 1 || echo $?
          """
        let result = try await program.runScriptWithToolOnPath(in: script)
        #expect(result.standardOutput == "m1: y\n130\n")
        #expect(try program.read("said").contains("its output was closed"))
      }
    }

    @Test(.needs(.virtualNetwork))
    func execSanitizesNodeOutputOnTerminalButNotWhenRedirected() async throws {
      try await withCluster(port: 22_023) { program in
        let command =
          #"printf "a\033[5mb\2335m\tc\303\251\342\200\256d\303\n"; printf "e\033[5m\n" >&2"#
        let line = "exec --state-dir s --node m1 -- '\(command)'"
        let shown = try await program.runOnTerminal(line)
        #expect(shown.contains("m1: ab\u{FFFD}5m\tcé\u{FFFD}d\u{FFFD}\n"), "\(shown)")
        #expect(shown.contains("m1: e\n"), "\(shown)")
        let kept = try await program.runInShell(line + " >raw 2>errors")
        #expect(kept.succeeded, "\(kept)")
        let raw = try Data(contentsOf: program.directory.appending(path: "raw"))
        let expected =
          Array("m1: a\u{1B}[5mb".utf8) + [0x9B] + Array("5m\tcé\u{202E}d".utf8) + [0xC3, 0x0A]
        #expect(Array(raw) == expected)
        #expect(try program.read("errors").contains("m1: e\u{1B}[5m\n"))
        let script = #"""
          { printf 'a,b\r\n\n\0\377\r\n'; head -c 3000000 /dev/zero; printf '\nend\r'; } >sent
          dcosforge exec --state-dir s m1 -- "cat $PWD/sent; cat $PWD/sent >&2" >out 2>errors
          for file in out errors; do LC_ALL=C sed 's/^m1: //' $file | cmp - sent; done
          """#
        let exact = try await program.runScriptWithToolOnPath(in: script)
        #expect(exact.succeeded, "\(exact)")
      }
    }
  }
}
