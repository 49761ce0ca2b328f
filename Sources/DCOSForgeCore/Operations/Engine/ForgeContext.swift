package import ForgeEvents
package import ForgePlanning
package import ForgePorts

/// The world that an operation works in: every capability it has, in one value.
package struct ForgeContext: Sendable {
  package var hypervisors: Hypervisors
  /// The way onto nodes.
  package var shell: any RemoteShell
  package var clock: any ForgeClock
  /// Makes seed images.
  package var buildSeed: SeedBuilder
  /// Where events go; called from many tasks, in the order in which things happened.
  package var sink: @Sendable (Event) -> Void
  /// The operator's wish to end the run.
  package var stop: StopSignal
  /// The seed of retry pauses.
  package var jitterSeed: UInt64
  /// The folder for backups; nil keeps none.
  package var backups: String?
  /// Downloads an input file once a plan turns out to read it.
  package var download: InputFile.Downloader?
  /// When the run began.
  package var start: Moment

  /// Makes a context; the run begins now.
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
    self.start = clock.now
  }

  /// Sends an event with the time of now.
  package func emit(_ kind: Event.Kind, idle: Duration = .zero) {
    var event = Event(
      elapsed: clock.now.since(start), wallMilliseconds: clock.wallMilliseconds, kind: kind)
    event.idle = idle
    sink(event)
  }
}
