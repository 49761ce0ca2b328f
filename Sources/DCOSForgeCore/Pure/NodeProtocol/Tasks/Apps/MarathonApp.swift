package import ForgeModel

/// A Marathon app or pod, with the state of its replicas.
package struct MarathonApp: Hashable, Sendable {
  /// A task of an app, or an instance of a pod.
  package struct Replica: Hashable, Sendable {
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
    /// The agent's address, or nil if Marathon knows it by a host name that is not resolved yet.
    package var address: IPv4Address?
    package var hostPorts: [Int] = []
    /// The time at which it began to run, in seconds since 1970 on the Marathon leader's clock.
    package var started: Int64?

    package init(id: String, _ condition: Condition, on address: IPv4Address?) {
      self.id = id
      launch = id
      self.condition = condition
      isRunning = condition != .ended
      self.address = address
    }
  }

  /// The path, such as `/prod/web`.
  package var id: String
  package var isPod = false
  /// The number of replicas that the definition asks for.
  package var instances: Int
  package var replicas: [Replica]
  package var hasHealthChecks = true
  /// Whether persistent volumes tie each replica to its agent.
  package var isResident = false
  package var usesDocker = false
  /// Whether a constraint keeps two replicas off the same agent.
  package var isOnePerAgent = false
  package var minimumHealthCapacity = 1.0
  /// The number of replicas that Marathon has yet to launch.
  package var queued = 0
  /// The reason why Marathon does not launch them, if it gives one.
  package var waitReason: String?

  package init(id: String, instances: Int, replicas: [Replica]) {
    self.id = id
    self.instances = instances
    self.replicas = replicas
  }

  package var readyCount: Int { replicas.count { $0.condition == .ready } }

  /// The fewest ready replicas that a drain leaves: all but one, or as few as the app allows its own
  /// deployments, but at least one of several. With volumes that share is 0.5 by default, which
  /// could cost a database its quorum, so it does not count.
  package var minimum: Int {
    guard instances > 1 else { return 0 }
    let share = isResident ? 1 : minimumHealthCapacity
    return max(1, min(instances - 1, Int((Double(instances) * share).rounded(.up))))
  }

  /// Returns the path at which a DELETE kills the replica, and leaves its volumes and the app's size.
  package func killPath(of replica: Replica) -> String {
    isPod ? "/v2/pods\(id)::instances/\(replica.id)" : "/v2/apps\(id)/tasks/\(replica.id)"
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

extension MarathonApp {
  private static let agentPort = 5051

  /// The ports that ``judge(openPorts:)`` needs to know: each agent's, and without health checks
  /// the replicas' own.
  package var portsToProbe: [NodePort] {
    replicas.filter(\.isRunning).flatMap { replica -> [NodePort] in
      guard let address = replica.address else { return [] }
      let ports = [Self.agentPort] + (hasHealthChecks ? [] : replica.hostPorts)
      return ports.map { NodePort(address, $0) }
    }
  }

  /// Corrects Marathon's view by the ports that accept connections. A port counts only if some
  /// replica listens on it, because Marathon gives one even to an app that does not ask for it.
  package mutating func judge(openPorts: Set<NodePort>) {
    func answers(_ replica: Replica) -> Set<Int> {
      guard !hasHealthChecks, replica.isRunning, let address = replica.address else { return [] }
      let ports = replica.hostPorts
      return Set(ports.indices.filter { openPorts.contains(NodePort(address, ports[$0])) })
    }
    let served = Set(replicas.flatMap(answers))
    for (index, replica) in replicas.enumerated() where replica.isRunning {
      if replica.address.map({ openPorts.contains(NodePort($0, Self.agentPort)) }) != true {
        replicas[index].condition = .unreachable
      } else if replica.condition == .ready, answers(replica) != served {
        replicas[index].condition = .pending
      }
    }
  }
}
