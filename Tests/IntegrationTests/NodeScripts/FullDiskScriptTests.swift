import FoundationEssentials
import Testing

@testable import ForgeFiles
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of node scripts on file systems that are really full.
@Suite(.limited(.io), .needs(.sandbox)) struct FullDiskScriptTests {
  enum Shortage: CaseIterable {
    case blocks, inodes

    /// Returns shell code that puts a full tmpfs over each directory. `BASH_COMPAT` makes bash 5.2
    /// write here-strings to files, as bash 4.2 does.
    func filling(_ directories: String = "/tmp /var/tmp /var/lib/dcosforge") -> String {
      """
      export BASH_COMPAT=42
      for d in \(directories); do
        mkdir -p $d
        mount -t tmpfs -o mode=1777,\(self == .blocks ? "size=4k" : "size=1g,nr_inodes=2") full $d
        echo >$d/filler
      done

      """
    }
  }

  private let master = Samples.spec.nodes(.master)[0]
  private static let noSpace = "No space left on device"

  private func mesosSandbox() throws -> (InstallSandbox, server: String) {
    let sandbox = try InstallSandbox()
    try sandbox.node.write("var/stub/server.py", InstallSandbox.server)
    try sandbox.answer("10.1.1.49:5050", #"/master/api/v1?{"type":"GET_MASTER"}"#, "{}")
    try sandbox.answer("10.1.1.49:5050", "/master/slaves", SampleOutput.slaves)
    try sandbox.answer(
      "10.1.1.49:5050", "/master/state-summary",
      #"{"slaves":[],"frameworks":[{"id":"F0","name":"kafka"}]}"#)
    return (sandbox, sandbox.start("http", "10.1.1.49:5050"))
  }

  @Test(arguments: Shortage.allCases, ["/tmp /var/tmp /var/lib/dcosforge", "/run"])
  func mesosIsQueriedWhileTheRootOrRunIsFull(_ shortage: Shortage, _ full: String) async throws {
    let (sandbox, server) = try mesosSandbox()
    let before = server + shortage.filling(full)
    let list = try await sandbox.node.run(
      AgentsRequest(at: master.address).script, before: before)
    #expect(
      try AgentsRequest(at: master.address).report(of: list, on: master.name).agents?.count == 3)
    let summary = try await sandbox.node.run(
      QueryRequest<ServicesReport>(at: master.address).script, before: before)
    #expect(try ServicesReport(summary, on: master).services.map(\.name) == ["kafka"])
  }

  @Test(arguments: Shortage.allCases)
  func factsAreTheSameOnAFullRoot(_ shortage: Shortage) async throws {
    let sandbox = try PrepareFixtures.sandbox()
    try sandbox.program("usr/local/sbin/perl", "echo 0 0 1000\n")
    let usual = try await PrepareFixtures.facts(sandbox)
    let full = try await PrepareFixtures.facts(sandbox, before: shortage.filling())
    #expect(usual.clock != nil && full.clock == usual.clock)
  }

  @Test(arguments: Shortage.allCases)
  func scriptsAndTheirProgramsHaveTemporaryFilesOnAFullRoot(_ shortage: Shortage) async throws {
    let script = """
      cat <<<bash
      echo mktemp >"${file:=$(mktemp)}" && cat "$file"
      python3 -c 'import tempfile; print(tempfile.gettempdir())'
      """
    let result = try await NodeSandbox().run(
      NodeScript.file("prelude.sh") + script, before: shortage.filling())
    #expect(result.standardOutput == "bash\nmktemp\n/run\n", "\(result.standardError)")
  }

  @Test(arguments: Shortage.allCases)
  func scriptThatCannotWorkWithoutSpaceSaysSo(_ shortage: Shortage) async throws {
    let sandbox = try InstallSandbox()
    let tasks: [any NodeTask] = [
      DetectIPRequest("#!/bin/sh\necho 10.1.1.49"), Samples.script("true"),
      GenerateRequest(directory: "/root/dcos", installer: SHA256Sum(hashing: []), inputs: "a"),
      AgentsRequest(at: master.address),
    ]
    try sandbox.node.write("root/dcos/dcos_generate_config.sh", "")
    for task in tasks {
      let result = try await sandbox.node.run(
        task.script, before: shortage.filling("/tmp /run /var/lib/dcosforge"))
      let cause = NodeReport.failure(result, of: "it").summaryWithCause
      #expect(!result.succeeded && cause.contains(Self.noSpace), "\(cause)")
    }
  }

  @Test(arguments: Shortage.allCases)
  func operatorsScriptRunsOnAFullRootWithItsInputAndHereStrings(_ shortage: Shortage) async throws {
    let sandbox = try NodeSandbox()
    let script = "#!/bin/bash\ncat <<<\"$1\"; cat; ls -A /dev/shm\n"
    try sandbox.write("var/stub/input", script + "input\n")
    let line = try ShellCommand.running(
      script: Array(script.utf8), named: "x", ["argument"], hasInput: true)
    func run(filling full: String) async throws -> CommandResult {
      try await sandbox.run(
        "sh -c \(try ShellCommand.quoted(line)) </var/stub/input",
        before: "unset TMPDIR; mount -t tmpfs -o noexec shm /dev/shm\n" + shortage.filling(full))
    }
    let result = try await run(filling: "/tmp /var/tmp")
    #expect(result.standardOutput == "argument\ninput\n", "\(result.standardError)")
    let hopeless = try await run(filling: "/tmp /dev/shm /run")
    #expect(!hopeless.succeeded && hopeless.standardError.contains("no space for the script"))
  }

  /// Returns shell code that gives `/run` this size, on a node with this much available memory.
  private static func memory(run: Int, available: Int) -> String {
    """
    mount -t tmpfs -o size=\(run)m,noexec run /run
    echo 'MemAvailable: \(available << 10) kB' >/var/stub/meminfo
    mount --bind /var/stub/meminfo /proc/meminfo

    """
  }

  /// Returns shell code that moves `/var/lib/dcos` to a tmpfs of this size.
  private static func partition(mebibytes: Int) -> String {
    """
    cp -R /var/lib/dcos /var/stub/dcos
    mount -t tmpfs -o size=\(mebibytes)m dcos /var/lib/dcos
    cp -R /var/stub/dcos/. /var/lib/dcos

    """
  }

  @Test(arguments: Shortage.allCases, [(400, "/var/lib/dcos"), (100, "/run")])
  func backupOfAFullRootIsMadeWhereThereIsRoomAndThenRemoved(
    _ shortage: Shortage, _ place: (partition: Int, parent: String)
  ) async throws {
    let box = try await BackupSandbox()
    var request = BackupRequest(of: "dcos", master: master.address, includesData: true)
    try box.node.write("var/stub/save", request.script)
    request.onlyRemovesArchive = true
    try box.node.write("var/stub/remove", request.script)
    let result = try await box.node.run(
      """
      bash /var/stub/save && cp \(place.parent)/dcosforge/backup.tar.gz /var/stub/
      bash /var/stub/remove >/dev/null; find /run /var/lib/dcos -name 'dcosforge' >/var/stub/left
      """,
      before: Self.partition(mebibytes: place.partition) + Self.memory(run: 100, available: 100)
        + shortage.filling())
    #expect(try BackupReport(result, on: master.name).path.hasPrefix(place.parent + "/dcosforge/"))
    let archive = try await BackupArchive.read(box.node.root.path + "/var/stub/backup.tar.gz")
    #expect(archive.stores == [.zooKeeper, .users, .etcd] && archive.unverified.isEmpty)
    #expect(box.node.read("var/stub/left") == "")
  }

  @Test(arguments: [(20, 4000), (4000, 20)])
  func backupTakesAtMostHalfOfRunAndOfTheAvailableMemory(run: Int, available: Int) async throws {
    let box = try await BackupSandbox()
    let request = BackupRequest(of: "dcos", master: master.address, includesData: true)
    let result = try await box.node.run(
      request.script,
      before: Self.partition(mebibytes: 100) + Self.memory(run: run, available: available)
        + Shortage.inodes.filling())
    let error = #expect(throws: ForgeError.self) { try BackupReport(result, on: master.name) }
    for reason in [
      "/var/lib/dcosforge: no free inodes", "/var/lib/dcos/dcosforge: 256 MiB needed, 99 MiB free",
      "/run/dcosforge: 16 MiB needed, 10 MiB free",
    ] {
      #expect(error?.observed.contains(reason) == true, "\(error?.observed ?? "")")
    }
  }
}
