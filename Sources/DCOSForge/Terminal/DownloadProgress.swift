import CTerminal
import ForgeModel
import ForgePorts
import ForgeReporting
import ForgeSupport

/// Shows how far a download is: one line on a terminal, a line now and then in a log.
final class DownloadProgress: Sendable {
  private let shown = Locked<Moment?>(nil)
  private let clock: any ForgeClock

  /// The time between two lines of a log.
  private static let interval = Duration.seconds(10)

  init(clock: any ForgeClock) { self.clock = clock }

  /// Takes in how many bytes are there; `total` is 0 while it is not known.
  @Sendable func show(_ what: String, _ done: Int64, _ total: Int64) {
    let text = "downloading \(what): " + CopyProgress.line(nodes: 1, done: done, total: total)
    let columns = Int(ct_columns(2))
    shown.withLock { shown in
      if columns > 0 {
        Console.standard.draw(.clearLine + TerminalText(String(text.prefix(columns - 1))))
      } else if shown.map({ clock.now.since($0) >= Self.interval }) ?? true {
        Console.standard.printNote(text)
      } else {
        return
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
