import CTerminal
import ForgePorts
import ForgeReporting
import ForgeSupport

/// A display of a transfer's progress: one line on a terminal, and periodic lines elsewhere.
final class DownloadProgress: Sendable {
  private let shown = Locked<Moment?>(nil)
  private let clock: any ForgeClock

  private static let intervals = (terminal: Duration.milliseconds(100), log: Duration.seconds(10))

  init(clock: any ForgeClock) { self.clock = clock }

  /// Shows that `done` of `total` bytes are transferred. `total` is 0 if the size is unknown, and
  /// both are 0 for an activity that is not measured in bytes.
  @Sendable func show(_ what: String, _ done: Int64, _ total: Int64) {
    shown.withLock { shown in
      let columns = Int(ct_columns(2))
      let interval = columns > 0 ? Self.intervals.terminal : Self.intervals.log
      guard shown.map({ clock.now.since($0) >= interval }) ?? true else { return }
      let text =
        done == 0 ? what : "\(what): " + CopyProgress.line(nodes: 1, done: done, total: total)
      if columns > 0 {
        Console.standard.draw(.clearLine + TerminalText(String(text.prefix(columns - 1))))
      } else {
        Console.standard.printNote(text)
      }
      shown = clock.now
    }
  }

  func end() {
    shown.withLock { shown in
      if shown != nil, ct_columns(2) > 0 { Console.standard.draw(.clearLine) }
      shown = nil
    }
  }
}
