package import ForgeModel

/// What runs on the agents: an app or pod of Marathon, a job, or the service of another framework.
package struct Workload: Hashable, Sendable {
  package enum Kind: String, Sendable {
    case app, pod
    /// Tasks that end by themselves, such as the runs of a Metronome job.
    case job
    case service
  }

  /// A task, or the tasks of one instance of a pod.
  package struct Member: Hashable, Sendable {
    package enum Condition: Sendable {
      case ready
      /// Starting, or without a health result. It may be serving all the same, because Marathon
      /// forgets its results at a failover (`HealthCheckActor.scala`).
      case pending
      case failing
      /// On an agent that does not respond, which Mesos reports only after five minutes.
      case unreachable
      /// Ended, and listed only for its volumes or until Marathon gives it up.
      case ended
    }

    package var id: String
    /// A name for this launch alone. From Marathon 1.8 on, a pod's instance keeps its ID.
    package var launch: String
    package var condition: Condition
    package var isRunning: Bool
    package var agentID: String?
    /// The agent's address, or nil if it is known by a host name that is not resolved yet.
    package var address: IPv4Address?
    package var hostPorts: [Int] = []
    /// The time at which it began to run, or else to stage. Times are in seconds since 1970.
    package var started: Int64?
    /// The persistence IDs of the volumes that Marathon has made for it.
    package var volumes: [String] = []
    /// The version that it runs, if the definition has changed since. Its replacement will differ.
    package var oldVersion: String?
    package var checks = Checks()
    var passedHealthChecks = 0
    /// Whether Marathon has yet to run a check on it, as just after a failover.
    var awaitsFirstCheck = false
    /// Whether Marathon remembers a passed health check, which may be that of an earlier launch.
    package var hasOncePassed = false
    /// The name of one of its tasks, if another framework has launched it.
    var taskName = ""
    var containerAddress: IPv4Address?
    /// The indexes of the ``hostPorts`` that accept connections, or nil if they were not probed.
    var openPorts: Set<Int>?

    package init(id: String, _ condition: Condition, on address: IPv4Address?) {
      self.id = id
      launch = id
      self.condition = condition
      isRunning = condition != .ended
      self.address = address
    }

    package var isReady: Bool { condition == .ready }
    package var mayServe: Bool { condition == .ready || condition == .pending }

    package func isStarting(at now: Int64) -> Bool {
      condition == .pending
        && (now - (started ?? now) < checks.startTime || awaitsFirstCheck && isRunning)
    }
  }

  /// The members that the scheduler has yet to launch.
  package struct Queue: Hashable, Sendable {
    package var count: Int
    package var since: Int64?
    /// Why they are not launched, if that is known and not older than their wait.
    package var reason: String?
    /// Whether Marathon holds them back, because their tasks keep failing.
    package var isDelayed = false
  }

  package struct Failure: Hashable, Sendable {
    package var task: String
    package var time: Int64?
    package var message: String
  }

  /// What a service's scheduler says of it.
  package enum Scheduler: Hashable, Sendable {
    case idle
    case busy(String)
    case away
  }

  package let kind: Kind
  /// The path of an app or pod, such as `/prod/web`, or the name of a job or service.
  package let name: String
  /// A name that is unique among all kinds, such as `/prod/web` or `job nightly`.
  package let id: String
  package var wanted: Int
  package var members: [Member]
  /// The checks of the present version.
  package var checks = Checks()
  package var hasVolumes = false
  package var usesDocker = false
  package var demand = Demand()
  package var minimumHealthCapacity = 1.0
  /// Whether a replacement may start while the member before it is still stopping.
  package var allowsOverlap = true
  /// Whether a deployment has locked it, so that Marathon replaces no instance that is wiped
  /// (`MarathonSchedulerActor.scala`).
  package var isDeploying = false
  package var queue: Queue?
  /// The last failure of a task of the present version.
  package var lastFailure: Failure?
  package var scheduler = Scheduler.idle
  /// The ID of the app that schedules this service and has its plans, as with DC/OS's SDK.
  package var schedulerApp: String?

  package init(_ kind: Kind, _ name: String, wanted: Int, members: [Member]) {
    self.kind = kind
    self.name = name
    id = kind == .app || kind == .pod ? name : "\(kind.rawValue) \(name)"
    self.wanted = wanted
    self.members = members
  }

  package var isMarathons: Bool { kind == .app || kind == .pod }
  /// The word for a member in messages.
  package var noun: String { isMarathons ? "replica" : kind == .job ? "task" : "member" }
  package var readyCount: Int { members.count(where: \.isReady) }

  /// Whether its members may form a quorum, and cannot be moved before their agent goes.
  package var isStateful: Bool { kind == .service || hasVolumes && kind != .job }

  /// The fewest ready members that a drain aims to leave: all but one, or as few as an app allows
  /// its own deployments, but at least one of several. With volumes that share is 0.5 by default,
  /// which could cost a database its quorum, so it does not count.
  package var minimum: Int {
    guard wanted > 1, kind != .job else { return 0 }
    let share = isStateful ? 1 : minimumHealthCapacity
    return max(1, min(wanted - 1, Int((Double(wanted) * share).rounded(.up))))
  }

  /// The fewest ready members that a stateful workload must keep. Fewer than three have no majority
  /// that could spare one, so they go one at a time.
  package var majority: Int { max(0, min(wanted - 1, wanted / 2 + 1)) }

  /// What its members are judged by.
  package var signal: String {
    let own = checks.signal(hasPorts: members.contains { !$0.hostPorts.isEmpty })
    return schedulerApp == nil ? own : "its plans and " + own
  }

  /// Whether it has members of an old version, and none that shows that the new one works.
  package var isUpdateUnproven: Bool {
    members.contains { $0.oldVersion != nil && $0.mayServe }
      && !members.contains { $0.oldVersion == nil && $0.isReady }
  }

  /// Returns the path at which a DELETE kills the member, and leaves the app's size. With `wiping`,
  /// Marathon also forgets its health results, **and destroys its volumes**.
  package func killPath(of member: Member, wiping: Bool = false) -> String {
    (kind == .pod ? "/v2/pods\(id)::instances/" : "/v2/apps\(id)/tasks/") + member.id
      + (wiping ? "?wipe=true" : "")
  }

  /// Returns whether the text is safe in a URL, a JSON string and a shell command. Marathon itself
  /// allows no other characters in its IDs (`PathId.scala`).
  static func isPlain(_ text: String, allowing others: String) -> Bool {
    (1...1000).contains(text.utf8.count) && text.utf8.first != UInt8(ascii: "-")
      && text.utf8.allSatisfy {
        (0x30...0x39).contains($0) || (0x61...0x7A).contains($0 | 0x20) || others.utf8.contains($0)
      }
  }
}
