/// A rule that forbids code patterns in a set of files, apart from listed exceptions.
struct ForbiddenCode: Sendable {
  struct Exception: Sendable {
    let path: String
    let code: [String]
    let reason: String

    init(_ path: String, _ code: String..., because reason: String) {
      self.path = path
      self.code = code
      self.reason = reason
    }
  }

  let code: [String]
  let covers: @Sendable (SourceFile) -> Bool
  let exceptions: [Exception]

  /// Returns each use of a forbidden pattern, and each exception that is not needed.
  func findings(in repository: Repository) -> [TidyFinding] {
    var findings: [TidyFinding] = []
    var used: Set<String> = []
    for file in repository.files where file.isSwift && covers(file) {
      let excused = Set(exceptions.filter { $0.path == file.path }.flatMap(\.code))
      for code in code {
        let lines = Set(file.matches(of: code).map { file.tokens[$0].line })
        guard !lines.isEmpty else { continue }
        if excused.contains(code) {
          used.insert(file.path + code)
        } else {
          findings += lines.sorted().map { TidyFinding(path: file.path, line: $0, message: code) }
        }
      }
    }
    for exception in exceptions {
      findings += exception.code.filter { !used.contains(exception.path + $0) }.map {
        TidyFinding(
          path: exception.path, line: 1, message: "no \($0) to excuse: \(exception.reason)")
      }
    }
    return findings
  }
}

extension ForbiddenCode {
  private static let core = "Sources/DCOSForgeCore/"

  static let clocksAndTasks = ForbiddenCode(
    code: [
      "Date()", "Date.now", "Date.init", "timeIntervalSinceNow", "ContinuousClock",
      "SuspendingClock", ".continuous", ".suspending", "clock_gettime", "time(nil)",
      "gettimeofday", "usleep", "nanosleep", "Thread.sleep", "Task.sleep", "Task {", "Task<",
      "Task.init", "Task.detached", "DispatchQueue", "DispatchSource", "Thread(",
    ],
    covers: { $0.isUnder("Sources") },
    exceptions: [
      Exception(
        core + "Operations/Engine/SystemClock.swift", "ContinuousClock", "SuspendingClock",
        "Date.now",
        because: "the real clocks behind the port"),
      Exception(
        core + "Adapters/Libvirt/LibvirtHypervisor+Storage.swift", "Thread.sleep",
        because: "libvirt's calls block, on a queue of their own"),
      Exception(
        core + "Adapters/Libvirt/LibvirtConnection.swift", "Task.sleep",
        because: "a console's stream does not say when there is something"),
      Exception(
        core + "Adapters/Libvirt/LibvirtConnection.swift", "ContinuousClock",
        because: "libvirtd restarts in real time"),
      Exception(
        core + "Adapters/Libvirt/HostLink.swift", "Task {", "Task<",
        because: "many wait for one login, and a cancelled run gives its lease back"),
      Exception(
        core + "Adapters/Libvirt/HostLink.swift", "ContinuousClock",
        because: "sshd's penalties run down in real time"),
      Exception(
        core + "Adapters/SSH/RefusedLogins.swift", "ContinuousClock", "Task.sleep",
        because: "sshd's penalties run down in real time"),
      Exception(
        core + "Adapters/Libvirt/Limited.swift", "Task {", "Task.sleep",
        because: "a child would be awaited, and nothing ends a call of libvirt"),
      Exception(
        core + "Adapters/Libvirt/QueueExecutor.swift", "DispatchQueue",
        because: "libvirt's calls block, on a queue of their own"),
      Exception(
        core + "Adapters/Files/Blocking.swift", "DispatchQueue",
        because: "reading a large file blocks"),
      Exception(
        core + "Adapters/SSH/LoopbackSocket.swift", "DispatchQueue",
        because: "the tunnel's sockets block"),
      Exception(
        core + "Adapters/SSH/SSHShell.swift", "Task {",
        because: "a cancellation handler is synchronous"),
      Exception(
        core + "Adapters/SSH/SSHConnection.swift", "Task {",
        because: "a deinit and a cancellation handler are synchronous"),
      Exception(
        core + "Adapters/SSH/OpenSSH/OpenSSHConnection.swift", "ContinuousClock", "Task.sleep",
        "Task {",
        because: "processes have real time, and a canceled command must still be hung up"),
      Exception(
        core + "Adapters/SSH/SSHReactor.swift", "ContinuousClock", "Task {", "Task.sleep",
        because: "sockets have real time, and a cancelled task must still wait for the ends"),
      Exception(
        core + "Adapters/SSH/SessionChannels.swift", "ContinuousClock",
        because: "sockets have real time"),
      Exception(
        core + "Adapters/SSH/Session.swift", "ContinuousClock", because: "sockets have real time"),
      Exception(
        core + "Adapters/SSH/Operation.swift", "ContinuousClock", because: "sockets have real time"),
      Exception(
        core + "Adapters/SSH/EventLoop.swift", "ContinuousClock", because: "sockets have real time"),
      Exception(
        "Sources/DCOSForge/Terminal/Interrupts.swift", "DispatchQueue",
        because: "signals come on a thread that nothing else occupies"),
      Exception(
        "Sources/DCOSForge/Terminal/OutputQueue.swift", "DispatchQueue",
        because: "a write to a reader that stops blocks"),
      Exception(
        "Sources/DCOSForge/Terminal/Console.swift", "DispatchQueue",
        because: "a read from the terminal blocks"),
      Exception(
        "Sources/DCOSForge/Terminal/KeyboardInput.swift", "DispatchQueue",
        because: "a read from the terminal blocks"),
    ])

  static let pureDirectory = core + "Pure"

  static let impure = ForbiddenCode(
    code: [
      "FileManager", "FileDescriptor", "FileHandle", "ProcessInfo", "Subprocess", "Glibc", "async",
      ".random(", ".randomElement(", ".shuffled(", "SystemRandomNumberGenerator", "UUID()",
      "func random", "getrandom", "print(", "contentsOfFile", "Data(contentsOf",
      "String(contentsOf",
    ],
    covers: { $0.isUnder(pureDirectory) },
    exceptions: [
      Exception(
        pureDirectory + "/Support/InternetAddress.swift", "Glibc",
        because: "inet_pton only parses text")
    ])

  /// The rule that all output goes through `Console`, so that it is sanitized in one place.
  static let output = ForbiddenCode(
    code: [
      "OutputQueue.standard.write", "FileHandle.standardOutput", "FileHandle.standardError",
      "fputs(", "puts(", "fwrite(",
    ],
    covers: { $0.isUnder("Sources") },
    exceptions: [
      Exception(
        "Sources/DCOSForge/Terminal/Console.swift", "OutputQueue.standard.write",
        because: "the exit itself")
    ])

  /// The rule that destructive calls go through `LossGate`, which allows only announced ones.
  static let destructive = ForbiddenCode(
    code: [
      ".destroyDomain(", ".shutDownDomain(", ".undefineDomain(", ".revertDomain(",
      ".deleteVolume(", ".removePool(", ".deleteSnapshot(", ".defineDomain(", ".resizeDomain(",
      ".startDomain(", ".growVolume(", ".setLinkUp(",
    ],
    covers: {
      $0.isUnder("Sources") && !["Libvirt", "World"].contains($0.directory)
        && !$0.path.hasPrefix(core + "Operations/ClusterAccess/LossGate")
    }, exceptions: [])

  /// The rule that `MetadataWriter` stores a VM's metadata, so that the pool's copy follows.
  static let metadata = ForbiddenCode(
    code: [".setMetadata(", "metadataXML("],
    covers: {
      $0.isUnder("Sources") && !["Libvirt", "LibvirtXML", "World"].contains($0.directory)
        && $0.path != core + "Operations/ClusterAccess/MetadataWriter.swift"
    }, exceptions: [])

  static let errorTexts = ForbiddenCode(
    code: ["summary", "observed", "note"].flatMap { field in
      ["contains", "hasPrefix", "hasSuffix"].map { ".\(field).\($0)(" }
    } + ["error.summary ==", "error.summary !="],
    covers: { $0.isUnder("Sources") }, exceptions: [])

  /// The rule that programs start through `Configuration.program`, which chooses their environment.
  static let programs = ForbiddenCode(
    code: [
      "run(.name(", "run( .name(", "run(.path(", "run( .path(", "Executable", "executable:",
      "Environment",
      "Process(", "posix_spawn", "posix_spawnp", "popen(", "execv(", "execve(", "execvp(",
    ],
    covers: { $0.isUnder("Sources") && $0.directory != "Programs" },
    exceptions: [
      Exception(
        "Sources/DCOSForge/ExternalProgram.swift", "execv(",
        because: "the operator's own ssh takes over the process")
    ])

  /// The rule against crashes, which abandon a run midway, and against debug-only code, which makes
  /// the tested build differ from the released one.
  static let forced = ForbiddenCode(
    code: ["try!", "as!", "fatalError(", "#if DEBUG"],
    covers: { $0.isUnder("Sources") },
    exceptions: [])
}
