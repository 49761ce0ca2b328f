package import ForgeEvents
package import ForgeModel
package import ForgePlanning
package import ForgePorts
import ForgeSupport

/// Bundles the dependencies through which an operation reaches the outside world, such as
/// hypervisors, SSH and the clock.
package struct ForgeContext: Sendable {
  package var hypervisors: Hypervisors
  package var shell: any RemoteShell
  package var clock: any ForgeClock
  package var buildSeed: SeedBuilder
  /// Receives the run's events in the order in which they occurred. It is called from many tasks.
  package var sink: @Sendable (Event) -> Void
  package var stop: StopSignal
  /// Seeds the random jitter of the delays between retries.
  package var jitterSeed: UInt64
  /// Backups are written to this directory. If it is nil, no backup is kept.
  package var backups: String?
  /// Downloads an input file once a plan is known to need that file.
  package var download: InputFile.Downloader?
  /// The elapsed time of every event is measured from this moment, at which the run started.
  package var start: Moment {
    get { origin.withLock(\.self) }
    set { origin = Locked(newValue) }
  }
  /// All copies of the context share it, so that they agree after ``skipping(_:)``.
  private var origin: Locked<Moment>

  /// Creates a context, and takes the clock's current time as the start of the dcosforge run.
  package init(
    hypervisors: Hypervisors, shell: any RemoteShell, clock: any ForgeClock,
    buildSeed: @escaping SeedBuilder, sink: @escaping @Sendable (Event) -> Void,
    stop: StopSignal = StopSignal(), jitterSeed: UInt64 = 0, backups: String? = nil
  ) {
    self.hypervisors = hypervisors
    self.shell = shell
    self.clock = clock
    self.buildSeed = buildSeed
    self.sink = sink
    self.stop = stop
    self.jitterSeed = jitterSeed
    self.backups = backups
    origin = Locked(clock.now)
  }

  /// Runs `wait`, such as a question to the operator, whose time is no part of the run.
  package func skipping<Value>(_ wait: () async throws(ForgeError) -> Value)
    async throws(ForgeError) -> Value
  {
    let began = clock.now
    defer { origin.withLock { $0 = $0.advanced(by: clock.now.since(began)) } }
    return try await wait()
  }

  /// A copy that only a second Ctrl-C stops, for putting back what a stopped run has taken down.
  package var ignoringStop: ForgeContext {
    var context = self
    context.stop = StopSignal()
    return context
  }

  /// Sends an event that is stamped with the current time.
  package func emit(_ kind: Event.Kind, idle: Duration = .zero) {
    var event = Event(
      elapsed: clock.now.since(start), wallMilliseconds: clock.wallMilliseconds, kind: kind)
    event.idle = idle
    sink(event)
  }
}
