package import ForgeNodeProtocol

/// The journal of units that fail: what matters in it, and whether systemd restarts them.
package struct UnitJournal: Sendable {
  /// What a program says when it gives up: glog, Mesos, Go, Erlang and others.
  private static let fatalWords = ["EXIT with status", "panic:", "FATAL", "fatal", "Kernel pid"]
  private static let errorWords = ["error", "exception", "fail", "cannot", "emerg", "refused"]
  /// Exhibitor logs all that `zkServer.sh` writes to standard error as an error, a single server
  /// always complains of being alone, and the unit polls for ZooKeeper with curl.
  private static let routine = [
    "Using config: ", "JMX enabled by default", "only one server specified", "] INFO ",
    "Failed to connect to localhost port 2181",
  ]
  /// systemd prints one of these for each process that outlives its unit, as Mesos's executors do.
  private static let noise = ["remains running", "left-over process", "unclean termination"]
  /// Since systemd 236, and before.
  private static let restarts = ["Scheduled restart job", "scheduling restart"]
  /// DC/OS's longest `RestartSec` is 15 s, and a Mesos master aborts after 60 s.
  static let loopSeconds: Int64 = 120

  /// Without what a unit wrote before systemd last said that it had started: that is over.
  ///
  /// A start of the last minute does not count, as the unit may fail again as it did before.
  package let entries: [LogEntry]
  /// The units that systemd has restarted lately.
  package let restarted: Set<String>

  /// `now` is the node's clock in seconds.
  package init(_ all: [LogEntry], now: Int64) {
    var starts: [String: Int64] = [:]
    var restarted: Set<String> = []
    for entry in all where entry.isFromSystemd {
      let age = now - entry.microseconds / 1_000_000
      if age >= 60, entry.message.hasPrefix("Started ") { starts[entry.unit] = entry.microseconds }
      if age <= Self.loopSeconds, entry.says(Self.restarts) { restarted.insert(entry.unit) }
    }
    entries = all.filter { $0.microseconds >= starts[$0.unit] ?? .min }
    self.restarted = restarted
  }

  /// Whether the line's unit has since been started by an operator or a boot.
  package func predatesStart(_ line: LogEntry) -> Bool {
    !restarted.contains(line.unit)
      && entries.contains {
        $0.isFromSystemd && $0.unit == line.unit && $0.microseconds > line.microseconds
          && $0.message.hasPrefix("Starting ")
      }
  }

  /// At most `limit` lines: the program's own last error with what follows it, then systemd's last
  /// remarks.
  package func excerpt(limit: Int) -> [LogEntry] {
    let remarks = entries.filter { $0.isFromSystemd && !$0.says(Self.noise) }
    // A run that has ended says more than one that has just begun.
    let exit = entries.lastIndex { $0.isFromSystemd && $0.message.contains("process exited") }
    let ended = entries[..<(exit ?? 0)].filter { !$0.isFromSystemd }
    let own = (ended.isEmpty ? entries.filter { !$0.isFromSystemd } : ended).suffix(100)
    guard !own.isEmpty else { return remarks.suffix(limit) }
    let verdict = exit.map { [entries[$0]] } ?? Array(remarks.suffix(1))
    let room = limit - verdict.count
    let error =
      own.lastIndex { $0.says(Self.fatalWords) || $0.message.prefixMatch(of: #/F\d{4} /#) != nil }
      ?? own.lastIndex { entry in
        Self.errorWords.contains(where: entry.message.lowercased().contains)
          && !entry.says(Self.routine) && !entry.message.hasPrefix("INFO ")
      }
    return (error.map { own[$0...].prefix(room) } ?? own.suffix(room)) + verdict
  }
}

extension LogEntry {
  package var isFromSystemd: Bool { pid == 1 }

  fileprivate func says(_ phrases: [String]) -> Bool { phrases.contains { message.contains($0) } }
}
