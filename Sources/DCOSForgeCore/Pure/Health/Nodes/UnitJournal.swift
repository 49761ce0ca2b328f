package import ForgeNodeProtocol

/// The journal of a unit's latest start or, just after a restart, of the start that failed.
package struct UnitJournal: Sendable {
  /// Words from the fatal error messages of glog, Mesos, Go, Erlang and other programs.
  private static let fatalWords = ["EXIT with status", "panic:", "FATAL", "fatal", "Kernel pid"]
  private static let errorWords = ["error", "exception", "fail", "cannot", "emerg", "refused"]
  /// Messages that only look like errors. Exhibitor logs as an error everything that `zkServer.sh`
  /// writes to standard error, a single ZooKeeper server always complains about being alone, and
  /// Exhibitor's unit polls ZooKeeper with curl.
  private static let harmlessMessages = [
    "Using config: ", "JMX enabled by default", "only one server specified", "] INFO ",
    "Failed to connect to localhost port 2181",
  ]
  /// The messages for each process that outlives its unit, as Mesos's executors do.
  private static let noise = ["remains running", "left-over process", "unclean termination"]
  /// The messages of `ping`, `curl` and DC/OS's `bootstrap` when a unit waits in vain.
  private static let waits = [
    "ping: ", "100% packet loss", "curl: (", "ZooKeeper not ", "to exhibitor", "exhibitor status",
    "and 1 leader", "Connection refused", "Connection time-out", "JWKS retrieval failed",
  ]

  /// The lines from one start of the unit to the next.
  private struct Start {
    var lines: [LogEntry] = []
    /// Whether systemd began it after a failure; nil if the journal does not reach back that far.
    var isRestart: Bool?
    /// The index of systemd's message that the unit has started.
    var started: Int?
    /// The index of systemd's first message that the unit has ended without being stopped.
    var failure: Int?
    var isStopping = false
    var schedulesRestart = false

    var began: Int64 { lines.first?.microseconds ?? 0 }

    mutating func append(_ line: LogEntry) {
      defer { lines.append(line) }
      guard line.isFromSystemd else { return }
      if line.message.hasPrefix("Started ") { started = lines.count }
      if line.message.hasPrefix("Stopping ") { isStopping = true }
      // systemd announces a restart with the first message since version 236.
      let restarts = line.containsAny(["Scheduled restart job", "scheduling restart"])
      schedulesRestart = schedulesRestart || restarts
      let fails =
        line.containsAny(["Failed with result", "entered failed state", "Failed to start"])
        || line.message.contains("ain process exited")
      if failure == nil, !isStopping, restarts || fails { failure = lines.count }
    }

    /// Returns whether the line begins another start. A unit without `ExecStartPre` logs only
    /// "Started", to which systemd 219 adds "Starting" at once.
    func ends(before line: LogEntry) -> Bool {
      guard line.isFromSystemd else { return false }
      let hasBegun = lines.first.map { $0.isFromSystemd && $0.message.hasPrefix("Start") } == true
      let hasEnded = failure != nil || isStopping || !hasBegun
      if line.message.hasPrefix("Started ") { return hasEnded || started != nil }
      return line.message.hasPrefix("Starting ")
        && (hasEnded || started != 0 || line.microseconds - began > 1_000_000)
    }
  }

  package let entries: [LogEntry]
  package let hasFailed: Bool
  /// Whether the failure is the first since the unit was started by hand or at boot.
  package let isFirstFailure: Bool
  /// Whether the unit ran for longer than one in a crash loop does before it failed.
  package let hasRunLong: Bool

  /// Keeps the lines of that one start. `now` is the node's clock, in seconds since 1970.
  package init(_ all: [LogEntry], now: Int64) {
    var previous = Start()
    var latest = Start()
    for line in all {
      if latest.ends(before: line) {
        let isKnown = latest.lines.isEmpty || latest.lines.contains(where: \.isFromSystemd)
        // The journal may store a process's first lines before systemd's message that it starts.
        let early = latest.lines.reversed().prefix {
          !$0.isFromSystemd && line.microseconds - $0.microseconds < 200_000
        }
        previous = latest
        previous.lines.removeLast(early.count)
        latest = Start(isRestart: isKnown ? previous.schedulesRestart : nil)
        latest.append(line)
        latest.lines += early.reversed()
      } else {
        latest.append(line)
      }
    }
    if latest.failure == nil, latest.isRestart == true, !latest.isStopping,
      let failure = previous.failure
    {
      // A start has outlived the one before it once it has clearly lasted longer. A unit that ran
      // for long before it failed is in no crash loop.
      let lasted = (previous.lines[failure].microseconds - previous.began) / 1_000_000
      let isShort = lasted <= Startup.loopSeconds
      if isShort, now - latest.began / 1_000_000 <= lasted * 3 / 2 + 3 { latest = previous }
    }
    hasFailed = latest.failure != nil
    isFirstFailure = hasFailed && latest.isRestart == false
    let ended = latest.failure.map { latest.lines[$0].microseconds }
    hasRunLong = ended.map { $0 - latest.began > Startup.loopSeconds * 1_000_000 } == true
    // What a unit said while it waited for others is outdated once it has started, and what it
    // survived for half a minute is not what ended it.
    let since = hasRunLong ? (ended ?? 0) - 30_000_000 : .min
    entries = latest.lines.dropFirst(hasFailed ? 0 : latest.started ?? 0)
      .filter { $0.microseconds >= since }
  }

  /// Returns whether the start failed while it waited for another unit, and not by its own error.
  /// `silently` means that the unit waits with a command that fails without a message.
  package func wasWaiting(silently: Bool) -> Bool {
    let exit = entries.first { $0.isFromSystemd && $0.message.contains("process exited") }
    guard exit?.message.contains("ain process") != true else { return false }
    let last = entries.filter { !$0.isFromSystemd }.suffix(2)
    return entries.isEmpty || last.contains { $0.containsAny(Self.waits) }
      || silently && last.allSatisfy { $0.containsAny(["packet loss", "rtt min"]) }
  }

  /// Returns the program's last error, the lines after it, and systemd's verdict.
  package func excerpt(limit: Int) -> [LogEntry] {
    let systemdMessages = entries.filter { $0.isFromSystemd && !$0.containsAny(Self.noise) }
    let exit = entries.lastIndex { $0.isFromSystemd && $0.message.contains("process exited") }
    let own = entries.filter { !$0.isFromSystemd }.suffix(100)
    guard !own.isEmpty else { return systemdMessages.suffix(limit) }
    let verdict = exit.map { [entries[$0]] } ?? Array(systemdMessages.suffix(1))
    let room = limit - verdict.count
    let error =
      own.lastIndex {
        $0.containsAny(Self.fatalWords) || $0.message.prefixMatch(of: #/F\d{4} /#) != nil
      }
      ?? own.lastIndex { entry in
        Self.errorWords.contains(where: entry.message.lowercased().contains)
          && !entry.containsAny(Self.harmlessMessages) && !entry.message.hasPrefix("INFO ")
      }
    return (error.map { own[$0...].prefix(room) } ?? own.suffix(room)) + verdict
  }
}

extension LogEntry {
  package var isFromSystemd: Bool { pid == 1 }

  fileprivate func containsAny(_ phrases: [String]) -> Bool {
    phrases.contains { message.contains($0) }
  }
}
