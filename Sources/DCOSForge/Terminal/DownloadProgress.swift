import CTerminal
import ForgeModel
import ForgePorts
import ForgeReporting
import ForgeSupport

/// Shows how far a transfer is: one line on a terminal, a line now and then in a log.
final class DownloadProgress: Sendable {
  private let shown = Locked<Moment?>(nil)
  private let clock: any ForgeClock

  /// The shortest times between two lines.
  private static let intervals = (terminal: Duration.milliseconds(100), log: Duration.seconds(10))

  init(clock: any ForgeClock) { self.clock = clock }

  /// Takes in how many bytes are there; `total` is 0 while it is not known, and both are where
  /// bytes do not count.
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

  /// Removes the terminal's line.
  func end() {
    shown.withLock { shown in
      if shown != nil, ct_columns(2) > 0 { Console.standard.draw(.clearLine) }
      shown = nil
    }
  }
}
