import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the scripts that read journals and collect data for the diagnostic bundle.
@Suite(.limited(.io), .needs(.sandbox, .ps)) struct LogScriptTests {
  private let sandbox: NodeSandbox
  private let node = Samples.name("lxzk01")

  init() throws {
    sandbox = try NodeSandbox()
    try sandbox.link(["ps", "yes", "sha256sum", "find"])
  }

  /// Installs a `journalctl` stub that logs its arguments to `/var/stub/calls`, then runs `body`.
  private func journal(_ body: String) throws {
    try sandbox.program(
      "usr/local/sbin/journalctl",
      "printf '<%s>' \"$@\" >>/var/stub/calls\necho >>/var/stub/calls\n" + body)
  }

  private func read(_ request: LogRequest, before: String = "") async throws -> (
    entries: [LogEntry], reading: LogReport
  ) {
    let result = try await sandbox.run(request.script, before: before)
    #expect(result.succeeded, "\(result.standardError)")
    return LogReport.entries(
      in: result.standardOutput, of: node, container: request.container)
  }

  @Test func logRequestOptionsBecomeJournalctlArguments() async throws {
    try journal(
      "cat <<'X'\n\(SampleOutput.entry(2, #""two""#))\(SampleOutput.entry(1, #""one""#))X\n")
    var request = LogRequest(units: ["a.service", "b.service"], lines: 7, start: .secondsAgo(600))
    request.isThisBootOnly = true
    let (entries, reading) = try await read(request)
    #expect(
      entries.map(\.message) == ["one", "two"] && reading.isComplete && reading.faults.isEmpty)
    #expect(reading.now.map { $0 > 1_600_000_000 } == true)
    #expect(
      try sandbox.takeCalls() == [
        "<-q><--no-pager><--all><-o><json><-u><a.service><-u><b.service><--since=-600s><-b><-r>"
      ])
  }

  @Test func shellMetacharactersInUnitNameAndJournalCursorAreNotInterpreted() async throws {
    try journal("")
    let evil = "a'$(touch /evil)`touch /evil`\";touch /evil;\n& \u{7}é.service"
    var request = LogRequest(units: [evil])
    request.cursor = evil
    _ = try await read(request)
    #expect(sandbox.read("evil") == nil)
    #expect(try sandbox.takeCalls().joined(separator: "\n").contains("<-u><\(evil)>"))
  }

  @Test func endlessJournalIsTruncatedAtByteLimit() async throws {
    let line = SampleOutput.entry(9, #""again""#).dropLast()
    try journal("yes \(String(line).shellQuoted)\n")
    // The script's timeout is disabled because a busy machine would reach it before the byte limit.
    let (entries, reading) = try await read(
      LogRequest(units: ["a.service"]), before: #"timeout() { "${@:4}"; }"#)
    #expect(reading.isTruncated && reading.isComplete && reading.faults.isEmpty)
    let size = entries.count * (line.utf8.count + 1)
    #expect((LogRequest.byteLimit - 1000...LogRequest.byteLimit).contains(size))
  }

  @Test func failingJournalctlAndMissingDockerAreReported() async throws {
    try journal("echo 'Failed to open journal' >&2; exit 1\n")
    let failed = try await read(LogRequest(units: ["a.service"], container: "web"))
    #expect(
      failed.reading.faults == [
        "journalctl exited with status 1: Failed to open journal",
        "docker logs is not installed: timeout: failed to run command 'docker': "
          + "No such file or directory",
      ])
    #expect(failed.reading.isComplete)
  }

  @Test func containerLogIncludesStandardOutputAndStandardError() async throws {
    try sandbox.program(
      "usr/local/sbin/docker",
      "echo \"docker $*\" >>/var/stub/calls\necho '2024-01-01T00:00:00.5Z out'\n"
        + "echo '2024-01-01T00:00:00.6Z err' >&2\n")
    let (entries, reading) = try await read(
      LogRequest(units: [], container: "web", lines: 3, start: .epoch(17)))
    #expect(entries.map(\.message) == ["out", "err"] && reading.faults.isEmpty)
    #expect(
      try sandbox.takeCalls() == ["docker logs --timestamps --since 17 --tail 3 -- web"])
  }

  @Test func followingJournalResumesFromCursorAndStopsAtByteLimit() async throws {
    let line = SampleOutput.entry(9, #""again""#).dropLast()
    try journal("yes \(String(line).shellQuoted)\n")
    var request = LogRequest(units: ["a.service"])
    request.follows = true
    request.cursor = "s=1;i=2"
    let (entries, reading) = try await read(request)
    #expect(reading.isComplete && !entries.isEmpty)
    #expect(entries.count * line.utf8.count <= LogRequest.byteLimit)
    #expect(
      try sandbox.takeCalls() == [
        "<-q><--no-pager><--all><-o><json><-u><a.service><--after-cursor=s=1;i=2><-f><--no-tail>"
      ])
  }

  /// A line from an otherwise quiet journal must not wait for a buffer to fill.
  @Test func followingJournalDeliversSingleLineImmediately() async throws {
    try journal(
      "echo '\(SampleOutput.entry(1, #""one""#).dropLast())'; touch /said; exec sleep 600\n")
    var request = LogRequest(units: ["a.service"])
    request.follows = true
    // The script runs in the background, so that its output can be read while `journalctl` is still
    // sleeping.
    try sandbox.write("var/stub/script", request.script)
    let result = try await sandbox.run(
      """
      bash /var/stub/script >/out 2>&1 &
      for i in {1..3000}; do grep -q one /out && break; sleep 0.1; done
      cat /out
      kill -HUP $!; sleep 0.3
      """)
    #expect(result.standardOutput.contains("\"MESSAGE\":\"one\""))
    #expect(!result.standardOutput.contains("\"end\""))
  }

  // MARK: evidence

  private func evidence(_ role: NodeRole, before: String = "") async throws -> (
    parts: [String: EvidenceReport.Part], isComplete: Bool
  ) {
    let request = EvidenceRequest(
      role: role, version: DCOSVersion(1, 11, 2), address: Samples.address("10.1.1.49"))
    let result = try await sandbox.run(request.script, before: before)
    #expect(result.succeeded, "\(result.standardError)")
    let reading = EvidenceReport(result.standardOutput)
    let parts = Dictionary(reading.parts.map { ($0.name, $0) }) { first, _ in first }
    #expect(parts.count == reading.parts.count)
    return (parts, reading.isComplete)
  }

  @Test func diagnosticBundleScriptCollectsAvailablePartsAndReportsMissingOnes() async throws {
    try sandbox.program(
      "usr/local/sbin/iptables-save", "printf '*nat\\n\\t\"quo\\\\ted\"\\r\\n é \\xff\\n'\n")
    try sandbox.write("var/lib/dcosforge/dcosforge-install.log", "Checking if disks: PASS\n")
    try sandbox.program("opt/mesosphere/bin/detect_ip", "echo 10.1.1.49; env | wc -l >&2")
    try sandbox.write("opt/mesosphere/etc/user.config.yaml", "password: x\n")
    try sandbox.makeDirectory("opt/mesosphere/etc/telegraf")
    let (parts, isComplete) = try await evidence(.master)
    #expect(isComplete)
    #expect(parts["firewall"]?.text == "*nat\n\t\"quo\\ted\"\r\n é \u{FFFD}\n")
    #expect(parts["firewall"]?.fault == nil)
    #expect(parts["installation"]?.text.contains("Checking if disks: PASS") == true)
    #expect(parts["ip-detect"]?.text.contains("10.1.1.49") == true)
    #expect(parts["dcos"]?.text.contains("etc/user.config.yaml") == true)
    #expect(parts["dcos"]?.text.contains("password") == false)
    #expect(parts["addresses"]?.text.contains("10.1.1.49/32") == true)
    #expect(parts["units"]?.text.contains("LoadState") == true)
    #expect(parts["units"]?.fault == nil && parts["dcos"]?.fault == nil)
    // A missing program or service is reported, and does not stop the collection.
    #expect(parts["docker-info"]?.fault == "command not found")
    #expect(parts["zookeeper-srvr"]?.fault?.hasPrefix("exit status 1: zookeeper srvr: ") == true)
    #expect(parts["zookeeper-srvr"]?.text.contains("Connection refused") == true)
    #expect(parts.keys.count { $0.hasPrefix("zookeeper-") } == 4)
  }

  @Test(arguments: [NodeRole.bootstrap, .agent])
  func dataCollectedForDiagnosticBundleDependsOnNodeRole(
    _ role: NodeRole
  ) async throws {
    let (parts, isComplete) = try await evidence(role)
    #expect(isComplete)
    #expect(!parts.keys.contains("zookeeper-srvr"))
    #expect(parts.keys.contains("container") == (role == .bootstrap))
    #expect(parts.keys.contains("dcos") == (role == .agent))
  }

  @Test(.timeLimit(.minutes(15)))
  func diagnosticBundleScriptEndsHangingCommandsEvenIfTheyIgnoreSignals()
    async throws
  {
    try sandbox.program(
      "usr/local/sbin/docker", "trap '' TERM HUP; sleep 1000 & wait; sleep 1000\n")
    try sandbox.program("usr/local/sbin/iptables-save", "echo begun; exec sleep 1000\n")
    let (parts, isComplete) = try await evidence(.agent)
    #expect(isComplete)
    #expect(parts["docker-info"]?.fault != nil && parts["docker-ps"]?.fault != nil)
    #expect(
      parts["firewall"] == .init(name: "firewall", text: "begun\n", fault: "timed out"))
  }

  @Test func oversizedPartOfDiagnosticBundleIsTruncatedToItsLastBytes() async throws {
    try sandbox.program(
      "usr/local/sbin/iptables-save", "yes flood | head -c 3000000; echo the end\n")
    let (parts, _) = try await evidence(.agent)
    let text = parts["firewall"]?.text ?? ""
    #expect(text.hasSuffix("flood\nthe end\n") && parts["firewall"]?.fault == nil)
    #expect((EvidenceRequest.byteLimit - 20...EvidenceRequest.byteLimit).contains(text.utf8.count))
  }

  /// The log and diagnostic bundle scripts must not need a temporary file.
  @Test func logsAndDiagnosticBundleDataAreCompleteWhenTmpIsFull() async throws {
    try journal("cat <<<'\(SampleOutput.entry(1, #""one""#).dropLast())'\n")
    let before = "mount -t tmpfs -o size=4k tmpfs /tmp; cat /dev/zero >/tmp/full 2>/dev/null"
    try journal("echo '\(SampleOutput.entry(1, #""one""#).dropLast())'\n")
    let (entries, reading) = try await read(LogRequest(units: ["a.service"]), before: before)
    #expect(entries.count == 1 && reading.isComplete)
    #expect(try await evidence(.master, before: before).isComplete)
  }

  @Test func longCommandLinesDoNotCountTowardTheByteLimit() async throws {
    let command = #"{ "_CMDLINE" : "java \"\#(String(repeating: "x", count: 9000))", "#
    let line = command + SampleOutput.entry(9, #""again""#).dropFirst().dropLast()
    try journal("yes \(line.shellQuoted)\n")
    let (entries, reading) = try await read(
      LogRequest(units: ["a.service"], lines: 600), before: #"timeout() { "${@:4}"; }"#)
    #expect(entries.count == 600 && !reading.isTruncated && reading.faults.isEmpty)
  }
}
