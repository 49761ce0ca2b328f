import Foundation
import Testing

@testable import ForgeEngine
@testable import ForgeKeys
@testable import ForgeLibvirtXML
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePorts
@testable import ForgeSSH
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// A two-node cluster in which one real local sshd serves both nodes.
struct LoopbackCluster {
  let server: SSHServer
  let spec: ClusterSpec
  let keys: ClusterKeys
  let context: ForgeContext
  /// The directory for the files that tests copy.
  let scratch: Scratch

  init() async throws {
    server = try await SSHServer(["Subsystem sftp internal-sftp"], address: "0.0.0.0")
    scratch = try Scratch()
    var spec = Samples.spec
    spec.ssh.port = server.port
    spec.ssh.user = SSHServer.account
    spec.nodes = (1...2).map { number in
      NodeSpec(
        name: Samples.name("n\(number)"), role: .master,
        address: Samples.address("127.0.0.\(number)"))
    }
    self.spec = spec
    let host = ClusterKeys.Host(
      key: .init(
        privateText: "", publicLine: server.host.publicLine, publicBytes: server.host.publicKey),
      generation: 1)
    keys = ClusterKeys(
      userPublicLine: server.user.publicLine,
      hosts: Dictionary(uniqueKeysWithValues: spec.nodes.map { ($0.name, host) }))
    var context = SimulatedCluster(seed: 1).context()
    context.shell = try server.shell()
    context.clock = SystemClock()
    self.context = context
  }

  /// Runs a command on both nodes.
  func run(_ words: [String]) async throws -> [CommandResult] {
    let line = try ShellCommand.commandLine(words)
    return try await Execute(spec, keys: keys, context: context)
      .run(line, on: spec.nodes, timeout: .seconds(60)).map { try $0.get() }
  }

  /// Runs a command line on the first node.
  func stream(
    _ line: String, print: @escaping @Sendable (OutputLines) -> Void
  ) async throws -> CommandResult.Status {
    try await Execute(spec, keys: keys, context: context)
      .stream(line, on: [spec.nodes[0]], timeout: .seconds(180), print: print)[0].get()
  }

  var copy: Copy { Copy(spec, keys: keys, context: context) }

  /// Copies a file to both nodes.
  func upload(_ source: String, to path: String) async throws -> [Copy.Copied] {
    try await copy.upload(source, to: path, on: spec.nodes, timeout: .seconds(60)) { _, _, _ in }
      .map { try $0.get() }
  }

  /// Copies a file from the first node.
  func download(_ path: String, to target: String) async throws -> Copy.Copied {
    try await copy.download(
      path, from: spec.nodes[0], to: target, timeout: .seconds(60)
    ) { _, _, _ in }
  }

  /// Writes the private key, `known_hosts` and an ssh_config that refers to them.
  func clientConfig(in directory: String) throws -> (client: SSHClientConfig, file: String) {
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    try PrivateFile.write(server.user.privateKeyFile.utf8, to: directory + "/id_ed25519")
    let known = spec.nodes.map {
      HostKey.knownHostsLine(
        address: $0.address.description, port: server.port, publicKey: server.host.publicKey)
    }
    try (known.joined(separator: "\n") + "\n").write(
      toFile: directory + "/known_hosts", atomically: true, encoding: .utf8)
    let client = try SSHClientConfig(
      spec, userKeyPath: directory + "/id_ed25519", knownHostsPath: directory + "/known_hosts")
    let file = scratch.file("config")
    try client.text(for: spec.nodes).write(toFile: file, atomically: true, encoding: .utf8)
    return (client, file)
  }
}

/// Arguments that a shell, ssh or printf could misinterpret.
let hostileWords = [
  "a b", "", "$HOME", "`id`", "$(id)", "'", "\"", "it's \"q\"", "\\", "*", "~", ";", "&&", "|",
  ">x",
  "#", "-n", "--", "!", "{a,b}", "a\nb", "\t", "%s", "☃", "\u{7F}",
]

extension SSHServerTests {
  /// Tests of `exec` against a real sshd.
  @Suite(.serialized) struct ExecuteOverSSHTests {
    @Test func execPassesMultipleArgumentsLiterally() async throws {
      let cluster = try await LoopbackCluster()
      let results = try await cluster.run(["printf", "<%s>\\n"] + hostileWords)
      let expected = hostileWords.map { "<\($0)>\n" }.joined()
      #expect(results.map(\.standardOutput) == [expected, expected])
    }

    @Test func execRunsSingleArgumentAsShellCommandLine() async throws {
      let cluster = try await LoopbackCluster()
      let results = try await cluster.run(["echo $((1+2)) 'a  b' | tr a-z A-Z; cat; exit 3"])
      #expect(results.map(\.standardOutput) == ["3 A  B\n", "3 A  B\n"])
      #expect(results.map(\.status) == [.exited(3), .exited(3)])
    }

    /// The command finishes only after the test has received its first two lines.
    @Test func execStreamsLinesBeforeCommandFinishes() async throws {
      let cluster = try await LoopbackCluster()
      let flag = cluster.scratch.file("seen")
      let lines = Locked<[String]>([])
      let status = try await cluster.stream(
        "echo one; echo two >&2; for i in $(seq 600); do [ -e \(flag) ] && break; sleep 0.1; done; "
          + "[ -e \(flag) ] && printf three"
      ) { line in
        let text = String(decoding: line.bytes, as: UTF8.self)
        lines.withLock { $0.append(line.isError ? "! " + text : text) }
        if lines.withLock({ $0.count }) == 2 {
          _ = FileManager.default.createFile(atPath: flag, contents: nil)
        }
      }
      #expect(status == .exited(0))
      #expect(lines.withLock { Set($0.prefix(2)) } == ["one\n", "! two\n"])
      #expect(lines.withLock { $0.last } == "three")
    }

    /// The command must be signaled even though the connection closes right after the timeout.
    @Test func execTimeoutTerminatesRemoteCommand() async throws {
      let cluster = try await LoopbackCluster()
      let flag = cluster.scratch.file("hung-up")
      let command = "trap ': >\(flag); exit' HUP TERM; echo ready; while :; do sleep 0.1; done"
      let printed = try await withGrowingTimeout(from: 1) { (seconds: Int) async -> [String] in
        let lines = Locked<[String]>([])
        let exec = Execute(cluster.spec, keys: cluster.keys, context: cluster.context)
        let results = await exec.stream(
          command, on: [cluster.spec.nodes[0]], timeout: .seconds(seconds)
        ) { line in
          lines.withLock { $0.append(String(decoding: line.bytes, as: UTF8.self)) }
        }
        #expect(Execute.exitStatus(of: results) == .timeout)
        return lines.withLock { $0 }
      } until: {
        !$0.isEmpty
      }
      #expect(printed == ["ready\n"])
      #expect(await eventually { FileManager.default.fileExists(atPath: flag) })
    }

    @Test func execTimesOutEvenWhenOutputReaderIsBlocked() async throws {
      let cluster = try await LoopbackCluster()
      let exec = Execute(cluster.spec, keys: cluster.keys, context: cluster.context)
      let results = await exec.stream(
        "yes", on: [cluster.spec.nodes[0]], timeout: .seconds(2)
      ) { _ in try? await Task.sleep(for: .seconds(3600)) }
      #expect(Execute.exitStatus(of: results) == .timeout)
    }

    @Test func execStreamsOneMillionLinesWithoutLoss() async throws {
      let cluster = try await LoopbackCluster()
      let count = Locked<(lines: Int, bytes: Int)>((0, 0))
      let status = try await cluster.stream("seq 1 1000000") { line in
        count.withLock {
          $0 = ($0.lines + line.bytes.count { $0 == 0x0A }, $0.bytes + line.bytes.count)
        }
      }
      #expect(status == .exited(0))
      #expect(count.withLock { $0.lines } == 1_000_000)
      #expect(count.withLock { $0.bytes } == 6_888_896)
    }
  }

  /// Tests of OpenSSH's own programs with the configuration that `ssh --config` prints.
  @Suite struct SSHClientConfigOverSSHTests {
    static let oddDirectories = [
      "plain", "with blanks and 'quotes'", "100% %h %d \"odd\" back\\slash #x ~ ☃",
    ]

    @Test(arguments: oddDirectories)
    func sshAndScpSucceedWithGeneratedConfigInOddlyNamedDirectory(_ directory: String) async throws
    {
      let cluster = try await LoopbackCluster()
      let (client, file) = try cluster.clientConfig(in: cluster.scratch.file(directory))
      for name in ["n1", "n1.\(cluster.spec.domain)", "127.0.0.2"] {
        let echo = try await Programs.openSSH("ssh", ["-F", file, name, "echo", "hello"])
        #expect(echo.standardOutput == "hello\n", "\(echo)")
      }
      let source = cluster.scratch.file("source")
      try "content".write(toFile: source, atomically: true, encoding: .utf8)
      let copied = try await Programs.openSSH(
        "scp", ["-q", "-F", file, source, "n1:\(cluster.scratch.file("copy"))"])
      #expect(copied.succeeded, "\(copied)")
      #expect(
        try String(contentsOfFile: cluster.scratch.file("copy"), encoding: .utf8) == "content")
      // The arguments that `dcosforge ssh NODE -- COMMAND` passes must work without the
      // configuration file.
      let line = try ShellCommand.commandLine(["printf", "<%s>"] + hostileWords)
      let words = client.arguments(for: cluster.spec.nodes[1], command: line)
      let printed = try await Programs.openSSH("ssh", ["-F", "none"] + words.dropFirst())
      #expect(printed.standardOutput == hostileWords.map { "<\($0)>" }.joined(), "\(printed)")
    }

    @Test(arguments: [false, true])
    func sshAndItsPrintedConfigIgnoreTheOperatorsSharedConnections(isImported: Bool) async throws {
      let scratch = try Scratch()
      var node = Samples.spec.nodes[0]
      if isImported {
        node.existing = ExistingMachine(hostKey: [])
        node.existing?.login = OperatorLogin().at("m1")
      }
      let client = try SSHClientConfig(Samples.spec, userKeyPath: "/k", knownHostsPath: "/h")
      let sharing = "Host *\n  ControlMaster auto\n  ControlPath /shared-%r@%h:%p\n"
      let (own, both) = (scratch.file("own"), scratch.file("both"))
      try sharing.write(toFile: own, atomically: true, encoding: .utf8)
      try (client.text(for: [node]) + sharing).write(
        toFile: both, atomically: true, encoding: .utf8)
      let direct = [own] + client.arguments(for: node, command: nil).dropFirst()
      for (words, shares) in [
        (direct, false), ([both, "\(node.name)"], false), ([both, "x"], true),
      ] {
        let shown = try await Programs.openSSH("ssh", ["-G", "-F"] + words)
        #expect(shown.succeeded && shown.standardOutput.contains("/shared-") == shares, "\(words)")
      }
    }

    @Test func sshRejectsNodeWithDifferentHostKey() async throws {
      let cluster = try await LoopbackCluster()
      let directory = cluster.scratch.file("keys")
      let (_, file) = try cluster.clientConfig(in: directory)
      let other = try KeyPair.generate(comment: "other").publicKey
      try HostKey.knownHostsLine(address: "127.0.0.1", port: cluster.server.port, publicKey: other)
        .write(toFile: directory + "/known_hosts", atomically: true, encoding: .utf8)
      let refused = try await Programs.openSSH("ssh", ["-F", file, "n1", "true"])
      #expect(refused.status == .exited(255), "\(refused)")
    }

    @Test func generatedSSHConfigSetsStrictOptionsForClusterNodesOnly() async throws {
      let cluster = try await LoopbackCluster()
      let (_, file) = try cluster.clientConfig(in: cluster.scratch.file("a b"))
      // The user's settings for all hosts must not forward the SSH agent or X11 to a node.
      let own = try String(contentsOfFile: file, encoding: .utf8)
      try (own + "\nHost *\n  ForwardAgent yes\n  ForwardX11 yes\n")
        .write(toFile: file, atomically: true, encoding: .utf8)
      let shown = try await Programs.openSSH("ssh", ["-G", "-F", file, "n2"])
      let lines = Set(shown.standardOutput.split(separator: "\n").map(String.init))
      for line in [
        "hostname 127.0.0.2", "port \(cluster.server.port)", "user \(SSHServer.account)",
        "identityfile \(cluster.scratch.file("a b"))/id_ed25519", "identitiesonly yes",
        "stricthostkeychecking true", "globalknownhostsfile /dev/null",
        "userknownhostsfile \(cluster.scratch.file("a b"))/known_hosts",
        "preferredauthentications publickey", "updatehostkeys false", "forwardagent no",
        "forwardx11 no",
      ] {
        #expect(lines.contains(line), "\(line) is not in \(lines.sorted())")
      }
      // Other hosts must be unaffected, so that the text can be included in another ssh_config.
      let other = try await Programs.openSSH("ssh", ["-G", "-F", file, "example.org"])
      #expect(!other.standardOutput.contains("a b"))
    }

    @Test func sshConfigRejectsKeyPathWithNewlineOrVariable() throws {
      for path in ["/a\nb", "/${HOME}/x"] {
        expectError(.configuration, "this path cannot be used in ssh_config") {
          try SSHClientConfig(Samples.spec, userKeyPath: path, knownHostsPath: "/k")
        }
      }
    }
  }

  /// Tests of `cp` against a real sshd.
  @Suite(.needs(.sudo)) struct CopyOverSSHTests {
    private func mode(_ path: String) throws -> Int? {
      try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int
    }

    @Test(arguments: [0, 1, 300_000])
    func uploadThenDownloadPreservesContentAndDropsSetuid(_ count: Int) async throws {
      let cluster = try await LoopbackCluster()
      let bytes = Data((0..<count).map { UInt8(truncatingIfNeeded: ($0 &* 2_654_435_761) >> 9) })
      let source = cluster.scratch.file("it's ☃")
      try bytes.write(to: URL(filePath: source))
      try FileManager.default.setAttributes([.posixPermissions: 0o4777], ofItemAtPath: source)
      let link = cluster.scratch.file("link")
      try FileManager.default.createSymbolicLink(atPath: link, withDestinationPath: source)
      let target = cluster.scratch.file("new/ta rget")
      let copied = try await cluster.upload(link, to: target)
      #expect(copied == Array(repeating: .init(path: target, bytes: Int64(count)), count: 2))
      #expect(try Data(contentsOf: URL(filePath: target)) == bytes)
      #expect(try mode(target) == 0o777, "without set-user-ID")
      let back = try await cluster.download(target, to: cluster.scratch.file("back"))
      #expect(back.bytes == Int64(count))
      #expect(try Data(contentsOf: URL(filePath: back.path)) == bytes)
      let mask = umask(0o022)
      umask(mask)
      #expect(try mode(back.path) == 0o777 & ~Int(mask), "as a file that is made here")
    }

    @Test func copyIntoDirectoryKeepsSourceFileName() async throws {
      let cluster = try await LoopbackCluster()
      let source = cluster.scratch.file("source")
      try "x".write(toFile: source, atomically: true, encoding: .utf8)
      let directory = cluster.scratch.file("a b")
      try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
      #expect(try await cluster.upload(source, to: directory)[0].path == directory + "/source")
      let missing = cluster.scratch.file("c/d/")
      #expect(try await cluster.upload(source, to: missing)[1].path == missing + "source")
      try FileManager.default.removeItem(atPath: directory + "/source")
      #expect(try await cluster.download(source, to: directory).path == directory + "/source")
      #expect(try String(contentsOfFile: directory + "/source", encoding: .utf8) == "x")
      // An existing file is replaced completely.
      try "old".write(toFile: directory + "/source", atomically: true, encoding: .utf8)
      _ = try await cluster.download(source, to: directory)
      #expect(try String(contentsOfFile: directory + "/source", encoding: .utf8) == "x")
    }

    @Test func copyRejectsDirectoryDeviceOrMissingPath() async throws {
      let cluster = try await LoopbackCluster()
      let target = cluster.scratch.file("t")
      for (source, word) in [
        (cluster.scratch.path, "is a directory"), ("/no/such", "no such file"),
        ("/dev/null", "not a regular file"),
      ] {
        let up = await #expect(throws: ForgeError.self) {
          try await cluster.upload(source, to: target)
        }
        #expect(up?.category == .configuration && up?.summary.contains(word) == true)
      }
      let directory = await #expect(throws: ForgeError.self) {
        try await cluster.download(cluster.scratch.path, to: target)
      }
      #expect(directory?.advice.contains("-r") == true, "\(String(describing: directory))")
      for (source, word) in [("/no/such", "No such file"), ("/dev/zero", "not a regular file")] {
        let down = await #expect(throws: ForgeError.self) {
          try await cluster.download(source, to: target)
        }
        #expect(down?.category == .step && down?.observed.contains(word) == true)
      }
      let unwritable = await #expect(throws: ForgeError.self) {
        try await cluster.download("/etc/passwd", to: "/no/such/folder/x")
      }
      #expect(unwritable?.category == .configuration)
      #expect(try FileManager.default.contentsOfDirectory(atPath: cluster.scratch.path).isEmpty)
    }

    /// Special files and dangling links are never replaced. A link to a regular file stays a link.
    @Test func copyReplacesOnlyRegularFilesAndFollowsSymlinks() async throws {
      let cluster = try await LoopbackCluster()
      let source = cluster.scratch.file("source")
      try "new".write(toFile: source, atomically: true, encoding: .utf8)
      let pipe = cluster.scratch.file("pipe")
      let link = cluster.scratch.file("link")
      let file = cluster.scratch.file("file")
      try #require(unsafe mkfifo(pipe, 0o600) == 0)
      try FileManager.default.createSymbolicLink(atPath: link, withDestinationPath: "file")
      for target in [pipe, link] {
        let up = await #expect(throws: ForgeError.self) {
          try await cluster.upload(source, to: target)
        }
        #expect(up?.category == .step && up?.observed == "not a regular file")
        let down = await #expect(throws: ForgeError.self) {
          try await cluster.download(source, to: target)
        }
        #expect(down?.category == .configuration && down?.observed == "not a regular file")
      }
      for isUpload in [true, false] {
        try "old".write(toFile: file, atomically: true, encoding: .utf8)
        if isUpload {
          _ = try await cluster.upload(source, to: link)
        } else {
          _ = try await cluster.download(source, to: link)
        }
        #expect(try String(contentsOfFile: file, encoding: .utf8) == "new")
        #expect(try FileManager.default.destinationOfSymbolicLink(atPath: link) == "file")
      }
      let names = try FileManager.default.contentsOfDirectory(atPath: cluster.scratch.path)
      #expect(names.sorted() == ["file", "link", "pipe", "source"])
    }

    /// Files in `/proc` and `/sys` report a size that differs from their content.
    @Test(arguments: ["/proc/version", "/sys/kernel/fscaps"])
    func uploadReadsWholeFileWhenReportedSizeIsWrong(_ source: String) async throws {
      let cluster = try await LoopbackCluster()
      let bytes = try await LocalProgram.run(["/bin/cat", source]).standardOutput
      let copied = try await cluster.upload(source, to: cluster.scratch.file("x"))
      #expect(copied[0].bytes == Int64(bytes.utf8.count) && !bytes.isEmpty)
      #expect(try String(contentsOfFile: copied[0].path, encoding: .utf8) == bytes)
    }

    @Test func copyFailsWithInputErrorWhenPathIsTooLong() async throws {
      let cluster = try await LoopbackCluster()
      let path = "/" + String(repeating: "x", count: 130_000)
      let up = await #expect(throws: ForgeError.self) {
        try await cluster.upload("/proc/version", to: path)
      }
      #expect(up?.category == .configuration)
      let down = await #expect(throws: ForgeError.self) {
        try await cluster.download("/proc/version", to: path)
      }
      #expect(down?.category == .configuration)
    }

    @Test func fullLocalDiskAbortsDownloadEarly() async throws {
      let cluster = try await LoopbackCluster()
      let came = Locked(0)
      let connection = try await cluster.server.open()
      let large = cluster.scratch.file("large")
      try Data(count: 20_000_000).write(to: URL(filePath: large))
      let error = await #expect(throws: ForgeError.self) {
        try await connection.download(large, timeout: .seconds(60)) {
          (file, piece) throws(ForgeError) in
          #expect(file.size == 20_000_000)
          came.withLock { $0 += piece.count }
          throw ForgeError(.configuration, "no space left")
        }
      }
      #expect(error?.summary == "no space left")
      #expect(came.withLock { $0 } < 1_000_000)
      // The connection must remain usable.
      let result = try await connection.run(.shell("echo x"), timeout: .seconds(60))
      #expect(result.standardOutput == "x\n")
    }

    @Test func downloadIsDiscardedWhenFileChangesDuringTransfer() async throws {
      // The progress callback modifies the file during the download, so the node's second read
      // finds different content.
      let cluster = try await LoopbackCluster()
      let file = cluster.scratch.file("log")
      try Data(count: 8_000_000).write(to: URL(filePath: file))
      let hasChanged = Locked(false)
      let error = await #expect(throws: ForgeError.self) {
        try await cluster.copy.download(
          file, from: cluster.spec.nodes[0], to: cluster.scratch.file("t"), timeout: .seconds(60)
        ) { _, _, _ in
          let isFirst = hasChanged.withLock { changed in
            defer { changed = true }
            return !changed
          }
          guard isFirst, let handle = FileHandle(forWritingAtPath: file) else { return }
          handle.write(Data([1, 2, 3]))
          try? handle.close()
        }
      }
      #expect(error?.disposition == .retry && error?.observed.contains("changed") == true)
      #expect(try FileManager.default.contentsOfDirectory(atPath: cluster.scratch.path) == ["log"])
    }
  }
}
