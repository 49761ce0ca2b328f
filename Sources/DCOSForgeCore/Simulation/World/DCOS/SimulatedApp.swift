import ForgeModel
import ForgePorts

/// A Marathon app or pod with any number of replicas, each of which serves on one port.
struct SimulatedApp: Sendable {
  enum Check: CaseIterable, Sendable {
    case none
    /// A check that Mesos runs, whose last result stands while the agent is silent.
    case mesos
    /// A check that Marathon runs, whose results are lost when its leader changes.
    case marathon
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
  }

  static let port = 18080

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
}
