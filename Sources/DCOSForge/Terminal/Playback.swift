import ForgeEngine
import ForgeEvents
import ForgeModel
import ForgePlanning
import ForgePorts

private struct FastForwardClock: ForgeClock {
  private static let speed = 60
  private let clock = SystemClock()

  var now: Moment { Moment(sinceStart: clock.now.sinceStart * Self.speed) }
  var wallMilliseconds: Int64 { clock.wallMilliseconds }

  func sleep(until moment: Moment) async throws {
    try await clock.sleep(until: Moment(sinceStart: moment.sinceStart / Self.speed))
  }
}

extension LiveTerminal {
  /// Replays the events of a finished run at 60 times the original speed.
  static func play(_ events: [Event], of spec: ClusterSpec, _ plan: Plan) async throws {
    let clock = FastForwardClock()
    let terminal = LiveTerminal(
      spec, clock: clock, expected: nil, isColoured: Console.standard.usesColor, isVerbose: false)
    terminal.begin(spec, plan)
    async let _ = terminal.redrawUntilCancelled()
    let began = clock.now
    for event in events {
      try await clock.sleep(until: began.advanced(by: event.elapsed))
      terminal.receive(event)
    }
  }

  func redrawUntilCancelled() async {
    let clock = SystemClock()
    while (try? await clock.sleep(for: Self.interval)) != nil { tick() }
  }
}
