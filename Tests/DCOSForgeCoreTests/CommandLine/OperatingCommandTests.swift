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
      try installFakeProgram(tool, "curl", "ulimit -Sn >>limits; printf 000; exit 7")
      let run = try await LocalProgram.run(
        ["/bin/sh", "-c", "ulimit -Sn 256; PATH=$PWD/bin exec \"$0\" endpoints", Executable.path],
        directory: tool.directory.path)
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

  /// A fake curl that responds only for the second master's dashboard.
  private static let curl = #"""
    for url; do :; done
    case $url in
      http://10.1.1.50/capabilities) printf '%s' "$capabilities" ;;
      http://10.1.1.50/) printf '200' ;;
      *) printf '000'; exit 7 ;;
    esac
    """#

  @Test func endpointsReportsReachabilityAndOpensTheRespondingDashboard() async throws {
    try await Executable.inDirectory { tool in
      let uninspected = try await tool.run(
        ["endpoints", "--no-check"], environment: environment(tool))
      #expect(
        uninspected.succeeded && uninspected.standardOutput.split(separator: "\n").count == 13)
      let none = try await tool.run(["endpoints"], environment: environment(tool))
      #expect(none.status == .exited(3) && none.standardError.contains("curl cannot be run"))
      try installFakeProgram(tool, "curl", Self.curl)
      let listed = try await tool.run(["endpoints"], environment: environment(tool))
      #expect(listed.succeeded)
      let lines = listed.standardOutput.split(separator: "\n")
      #expect(lines.filter { $0.hasSuffix("  yes") }.count == 1)
      #expect(lines.filter { $0.hasSuffix("  no: connection refused") }.count == 11)
      let unopened = try await tool.run(["endpoints", "--open"], environment: environment(tool))
      #expect(unopened.status == .exited(3))
      #expect(unopened.standardError.contains("http://10.1.1.50/"))
      try installFakeProgram(tool, "xdg-open", #"printf 'opened %s\n' "$@""#)
      let opened = try await tool.run(["endpoints", "--open"], environment: environment(tool))
      #expect(opened.standardOutput == "opened http://10.1.1.50/\n")
      try installFakeProgram(tool, "curl", "printf '502'")
      let dead = try await tool.run(["endpoints"], environment: environment(tool))
      #expect(dead.status == .exited(5) && dead.standardOutput.contains("no: HTTP 502"))
      let closed = try await tool.run(["endpoints", "--open"], environment: environment(tool))
      #expect(closed.status == .exited(5) && closed.standardError.contains("no dashboard responds"))
      let json = try await tool.run(["endpoints", "-o", "json"], environment: environment(tool))
      #expect(json.standardOutput.contains("\"schema\" : 1"))
    }
  }

  @Test func dcosCLICommandRunsClusterSetupAgainstTheRespondingMaster() async throws {
    try await Executable.inDirectory { tool in
      try installFakeProgram(tool, "curl", Self.curl)
      let environment = environment(tool)
      let missing = try await tool.run(["dcos-cli"], environment: environment)
      #expect(missing.status == .exited(3))
      #expect(missing.standardError.contains("github.com/dcos/dcos-cli"))
      try installFakeProgram(tool, "dcos", #"printf '<%s>' "$@"; exit 9"#)
      try installFakeProgram(tool, "curl", "capabilities=200\n" + Self.curl)
      let open = try await tool.run(["dcos-cli"], environment: environment)
      #expect(open.status == .exited(9))
      #expect(open.standardOutput == "<cluster><setup><http://10.1.1.50>")
      try installFakeProgram(tool, "curl", "capabilities=401\n" + Self.curl)
      let login = try await tool.run(
        ["dcos-cli", "--", "--username=a b"], environment: environment)
      #expect(
        login.standardOutput == "<cluster><setup><https://10.1.1.50><--insecure><--username=a b>")
      #expect(login.standardError.contains("requires a login"))
    }
  }
}
