import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts

/// Tests of the parts of `ssh`, `exec`, `cp` and similar commands that need no cluster.
@Suite(.limited(.io)) struct OperatingCommandTests {
  private func installFakeProgram(_ tool: Executable, _ name: String, _ body: String) throws {
    let directory = tool.directory.appending(path: "bin")
    try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
    try LocalProgram.write("#!/bin/sh\n\(body)\n", to: directory.appending(path: name).path)
    try FileManager.default.setAttributes(
      [.posixPermissions: 0o755], ofItemAtPath: directory.appending(path: name).path)
  }

  private func environment(_ tool: Executable) -> [String: String] {
    [
      "PATH": tool.directory.appending(path: "bin").path, "DCOSFORGE_STATE_DIR": "sta te",
      "HOME": tool.directory.path,
    ]
  }

  @Test func sshConfigPrintsHostEntriesWithAbsoluteQuotedPaths() async throws {
    try await Executable.inDirectory { tool in
      try tool.write("version: 1\ncluster: mine\n", to: "mine.yaml")
      let config = try await tool.run(
        ["ssh", "-c", "mine.yaml", "--config", "lxzk0[1-2]"], environment: environment(tool))
      #expect(config.succeeded, "\(config.standardError)")
      let lines = config.standardOutput.split(separator: "\n")
      #expect(lines.first?.contains("The nodes of mine") == true)
      #expect(
        lines.filter { $0.hasPrefix("Host ") } == [
          "Host lxzk01 lxzk01.mine.internal 10.1.1.49",
          "Host lxzk02 lxzk02.mine.internal 10.1.1.50",
        ])
      #expect(config.standardOutput.contains("/sta te/mine/known_hosts\""))
      let key = try #require(lines.first { $0.contains("IdentityFile") })
      #expect(key.hasPrefix("  IdentityFile \"/"), "\(key)")
      let all = try await tool.run(["ssh", "--config"], environment: environment(tool))
      #expect(all.standardOutput.split(separator: "\n").count { $0.hasPrefix("Host ") } == 7)
    }
  }

  @Test func upFailsWithAdviceWhenOpenFileLimitIsTooLow() async throws {
    let script = "ulimit -n 10; exec \"$0\" up"
    let result = try await LocalProgram.run(["/bin/sh", "-c", script, Executable.path])
    #expect(result.status == .exited(3), "\(result)")
    #expect(result.standardError.contains("ulimit -n 1024"))
  }

  @Test func sshRunsOpenSSHWithQuotedCommandAndReturnsItsExitCode() async throws {
    try await Executable.inDirectory { tool in
      try installFakeProgram(tool, "ssh", #"for word; do printf '<%s>\n' "$word"; done; exit 42"#)
      let run = try await tool.run(
        ["ssh", "lxb002", "--", "printf", "%s", "it's"], environment: environment(tool))
      #expect(run.status == .exited(42))
      let lines = run.standardOutput.split(separator: "\n")
      #expect(lines.suffix(3) == ["<lxb002>", "<-->", #"<'printf' '%s' 'it'\''s'>"#])
      #expect(lines.contains("<HostName=10.1.1.14>"))
      let line = try await tool.run(
        ["ssh", "lxb002", "--", "df -h | sort"], environment: environment(tool))
      #expect(line.standardOutput.hasSuffix("<df -h | sort>\n"))
    }
  }

  /// The fake `ssh` prints the last four hex digits of its mask of ignored signals, which include
  /// the bit for SIGPIPE. It omits the higher digits because they cover two signals that the C
  /// library ignores. The first entry of `PATH` contains a directory named `ssh`, which the search
  /// for the program must skip.
  @Test func sshRestoresSignalsAndOpenFileLimitBeforeExecutingOpenSSH() async throws {
    try await Executable.inDirectory { tool in
      try installFakeProgram(
        tool, "ssh", #"/bin/sed -n 's/^SigIgn:.*\(....\)$/\1/p' /proc/self/status; ulimit -Sn"#)
      try FileManager.default.createDirectory(
        at: tool.directory.appending(path: "folder/ssh"), withIntermediateDirectories: true)
      let path = "PATH=folder:bin"
      let taken = try await LocalProgram.run(
        [
          "/bin/sh", "-c", "ulimit -Sn 256; \(path) exec \"$0\" ssh --state-dir s lxb002",
          Executable.path,
        ], directory: tool.directory.path)
      #expect(taken.succeeded && taken.standardOutput == "0000\n256\n")
    }
  }

  /// A large cluster needs many open files, because each node has its own connection.
  @Test func commandRaisesSoftOpenFileLimitAtStartup() async throws {
    try await Executable.inDirectory { tool in
      try installFakeProgram(tool, "ssh", "ulimit -Sn >>limits; echo no route >&2; exit 255")
      try tool.write(
        """
        version: 1
        imported: {cluster_id: 11111111-2222-3333-4444-555555555555}
        nodes: [{names: m1, role: master, address: 10.0.4.10}]
        """, to: "dcosforge.yaml")
      let line = "ulimit -Sn 256; PATH=$PWD/bin exec \"$0\" endpoints --state-dir s"
      let run = try await LocalProgram.run(
        ["/bin/sh", "-c", line, Executable.path], directory: tool.directory.path)
      #expect(run.status == .exited(5))
      let hard = try await LocalProgram.run(["/bin/sh", "-c", "ulimit -Hn"]).standardOutput
      let most = min(Int(hard.dropLast()) ?? .max, 65_536)
      #expect(try tool.read("limits").split(separator: "\n").first == "\(most)")
    }
  }

  @Test(arguments: [
    (["ssh"], "Specify a node"), (["ssh", "--config", "--", "x"], "combined with a command"),
    (["ssh", "lxzk09"], "not in the cluster file"),
    (["ssh", "lxzk0[1-2]"], "ssh takes exactly one node"),
    (["ssh", "--config", "file.yaml"], "use -c for the cluster file"),
    (["exec", "--", "true"], "no nodes selected"), (["exec", "--all"], "Specify a command"),
    (["exec", "--all", "--script", "/bin/ls"], "is not a script"),
    (["console", "lxb00[1-2]"], "console takes exactly one node"),
    (["wait", "--for", "quorum", "lxb001"], "and takes no nodes"),
    (["status", "--short", "-o", "json"], "requires text output"),
    (["exec", "--all", "--parallel", "0", "--", "x"], "must be at least 1"),
    (["cp", "a", "b"], "one side must be NODE:PATH"),
    (["cp", "lxzk01:a", "lxzk02:b"], "one side must be NODE:PATH"),
    (["cp", "lxzk0[1-2]:a", "b"], "can only copy from one node"),
    (["cp", "lxzk09:a", "b"], "not in the cluster file"),
    (["cp", "none", "lxzk01:b"], "no such file"),
    (["adopt", "--identity", "none"], "private key not found"),
    (["adopt", "-i", "file.yaml"], "readable by other users"),
    (["cp", ".", "lxzk01:b"], "copy it with -r"),
    (["status", "--watch=soon"], "'soon' is invalid"),
    (["status", "--watch", "soon"], "'soon' is invalid"),
    (["stauts"], "did you mean `dcosforge status`?"),
    (["upgrade", "--yes"], "did you mean `dcosforge up`?"),
    (["down"], "`dcosforge stop` or `dcosforge destroy`"),
    (["snapshot", "craete", "x"], "did you mean `dcosforge snapshot create`?"),
    (["frobnicate"], "`dcosforge --help` lists the commands"),
    (["tunnel", "--port", "80"], "at least 1024"), (["tunnel", "--port", "65536"], "is invalid"),
    (["endpoints", "--open"], "xdg-open not found"), (["dcos-cli"], "github.com/dcos/dcos-cli"),
    (["repair", "--auto", "--report"], "already been set"),
  ])
  func invalidCommandLineExitsWithCode3AndExplainsTheMistake(
    _ words: [String], _ expectedMessage: String
  )
    async throws
  {
    try await Executable.inDirectory { tool in
      try tool.write("version: 1\n", to: "file.yaml")
      let run = try await tool.run(words, environment: environment(tool))
      #expect(run.status == .exited(3), "\(run)")
      #expect(run.standardError.contains(expectedMessage), "\(run.standardError)")
    }
  }

  @Test func endpointsSaysHowToReachTheWebUIsOfAClosedCluster() async throws {
    try await Executable.inDirectory { tool in
      let listed = try await tool.run(
        ["endpoints", "--no-check", "--port", "8000"], environment: environment(tool))
      #expect(listed.succeeded && listed.standardOutput.split(separator: "\n").count == 13)
      #expect(listed.standardError.contains("dcosforge tunnel --port 8000"))
      #expect(listed.standardError.contains("http://127.0.0.1:8000/service/marathon/"))
    }
  }
}
