import ForgeModel
import ForgePorts

/// A workload with any number of replicas, each of which serves on one port.
struct SimulatedApp: Sendable {
  enum Owner: Hashable, Sendable {
    case marathon
    /// Metronome, whose runs take this long and are never launched again.
    case metronome(Duration)
    /// A framework of its own. With a scheduler, which is the app of that name, it has plans.
    case framework(scheduler: String?)
  }

  enum Check: CaseIterable, Sendable {
    case none
    /// A check that Mesos runs, whose last result stands while the agent is silent.
    case mesos
    /// A check that Marathon runs, whose results are lost when its leader changes.
    case marathon
    /// A readiness check alone. The port is open from the start.
    case readiness
  }

  struct Replica: Sendable {
    /// A number that no other launch in the cluster has.
    var launch: Int
    var address: IPv4Address
    /// The agent's system disk, boot and ``SimulatedNode/taskNumber``, which the task ends with.
    var host: (disk: String, boot: Int, tasks: Int)
    var started: Moment
    /// The moment at which its grace period ends, once it is killed.
    var ends: Moment?
    /// Whether Marathon knows that it has ended, and keeps it only for its volume.
    var awaitsVolume = false
    /// Whether it runs the version before the app's present one.
    var isOld = false
    /// Whether Marathon remembers that an earlier task of its instance has passed a health check.
    var inheritsHealth = false
    /// Whether its instance was wiped, so that Marathon no longer lists it while it stops.
    var isWiped = false
  }

  static let port = 18080

  /// The interval of the health checks that Marathon runs. It kills at the fourth failure.
  static let checkInterval = Duration.seconds(10)

  var instances: Int
  /// The time from a replica's launch until it serves.
  var startup = Duration.seconds(40)
  var check = Check.mesos
  var isPod = false
  var isResident = false
  var usesDocker = false
  var isOnePerAgent = false
  /// The agents that its constraints allow, or nil for all.
  var agents: Set<IPv4Address>?
  var minimumHealthCapacity = 1.0
  var replicas: [Replica] = []
  /// The fewest replicas that have served at once, since a test last set it.
  var fewestServing = 0
  var owner = Owner.marathon
  /// Whether each task of the present version fails at once.
  var failsToStart = false
  var allowsOverlap = true
  /// The start of the wait of the replicas that are missing.
  var queuedSince: Moment?
  /// The moment from which it gets offers again.
  var revives: Moment?
  /// The last refusals of offers, which Marathon keeps through launches.
  var refusals: (at: Moment, reasons: [String])?
  /// The ends of the instances that wait for a launch, if Marathon remembers their health.
  var rememberedEnds: [Moment] = []
  var lastHealthKill: (launch: Int, at: Moment)?
  /// Whether a run of the job has ended before its time.
  var wasCutShort = false

  var missingCount: Int {
    instances - replicas.count { !$0.awaitsVolume && !$0.isWiped && !$0.isOld }
  }
}
