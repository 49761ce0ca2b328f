package import ForgeNodeProtocol

/// Extracts the relevant lines from the journal of failing units, and detects whether systemd keeps
/// restarting them.
package struct UnitJournal: Sendable {
  /// These words appear in the fatal error messages of glog, Mesos, Go, Erlang and other programs.
  private static let fatalWords = ["EXIT with status", "panic:", "FATAL", "fatal", "Kernel pid"]
  private static let errorWords = ["error", "exception", "fail", "cannot", "emerg", "refused"]
  /// These messages look like errors but are harmless.
  ///
  /// Exhibitor logs as an error everything that `zkServer.sh` writes to standard error, a single
  /// ZooKeeper server always complains about being alone, and Exhibitor's unit polls ZooKeeper with
  /// curl.
  private static let harmlessMessages = [
    "Using config: ", "JMX enabled by default", "only one server specified", "] INFO ",
    "Failed to connect to localhost port 2181",
  ]
  /// systemd logs one of these messages for each process that outlives its unit, as Mesos's
  /// executors do.
  private static let noise = ["remains running", "left-over process", "unclean termination"]
  /// systemd announces a restart with the first message since version 236, and with the second in
  /// earlier versions.
  private static let restarts = ["Scheduled restart job", "scheduling restart"]
  /// A restart within this many seconds indicates a crash loop.
  ///
  /// DC/OS's longest `RestartSec` is 15 s, and a Mesos master aborts after 60 s.
  static let loopSeconds: Int64 = 120

  /// Contains each unit's entries since its last successful start, because older errors are
  /// obsolete.
  ///
  /// A start within the last minute does not count, because the unit may still fail again in the
  /// same way.
  package let entries: [LogEntry]
  /// systemd restarted these units within the last ``loopSeconds`` seconds.
  package let restarted: Set<String>

  /// `now` is the node's clock, in seconds since 1970.
  package init(_ all: [LogEntry], now: Int64) {
    var starts: [String: Int64] = [:]
    var restarted: Set<String> = []
    for entry in all where entry.isFromSystemd {
      let age = now - entry.microseconds / 1_000_000
      if age >= 60, entry.message.hasPrefix("Started ") { starts[entry.unit] = entry.microseconds }
      if age <= Self.loopSeconds, entry.containsAny(Self.restarts) { restarted.insert(entry.unit) }
    }
    entries = all.filter { $0.microseconds >= (starts[$0.unit] ?? .min) }
    self.restarted = restarted
  }

  /// Returns true if an operator or a reboot, and not an automatic restart, has started the line's
  /// unit since the line was logged.
  package func predatesStart(_ line: LogEntry) -> Bool {
    !restarted.contains(line.unit)
      && entries.contains {
        $0.isFromSystemd && $0.unit == line.unit && $0.microseconds > line.microseconds
          && $0.message.hasPrefix("Starting ")
      }
  }

  /// Returns at most `limit` lines that best explain the failure.
  ///
  /// These are the program's last error and the lines after it, followed by systemd's last message.
  package func excerpt(limit: Int) -> [LogEntry] {
    let systemdMessages = entries.filter { $0.isFromSystemd && !$0.containsAny(Self.noise) }
    // Prefer the output of a process that has exited, because it is more informative than that of
    // one that has just started.
    let exit = entries.lastIndex { $0.isFromSystemd && $0.message.contains("process exited") }
    let ended = entries[..<(exit ?? 0)].filter { !$0.isFromSystemd }
    let own = (ended.isEmpty ? entries.filter { !$0.isFromSystemd } : ended).suffix(100)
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
