import ForgeModel
import ForgeSupport

/// The ways in which one version of a workload tells that a member is ready.
package struct Checks: Hashable, Sendable {
  /// A readiness check. Marathon runs it only during a deployment, so dcosforge asks by itself.
  struct Readiness: Hashable, Sendable {
    enum Port: Hashable, Sendable {
      case host(index: Int)
      case container(Int)
    }

    var isSecure: Bool
    var port: Port
    var path: String
    var readyCodes: Set<Int>
  }

  /// The number of health checks, and of Mesos's general checks.
  package var health = 0
  var readiness: [Readiness] = []
  /// Whether Marathon runs a health check itself, and kills for it. It grants no grace period to an
  /// instance that has once passed, even to its next task (`HealthCheckActor.scala`).
  package var punishesRelaunch = false
  /// The longest interval of the health checks that Marathon runs itself, in seconds.
  package var marathonInterval: Int64?
  /// The seconds that a start may take: the longest grace period, but at least Marathon's default.
  package var startTime: Int64 = 300

  package var isEmpty: Bool { health == 0 && readiness.isEmpty }

  func signal(hasPorts: Bool) -> String {
    switch (health > 0, !readiness.isEmpty) {
    case (true, true): "health and readiness checks"
    case (true, false): "health checks"
    case (false, true): "readiness checks"
    case (false, false): (hasPorts ? "ports and age" : "age") + ", for lack of a health check"
    }
  }
}

extension Workload.Member {
  private static let agentPort = 5051

  /// The ports that ``judge(openPorts:)`` needs to know: its agent's, and without checks its own.
  package var portsToProbe: [NodePort] {
    guard isRunning, let address else { return [] }
    return ([Self.agentPort] + (checks.isEmpty ? hostPorts : [])).map { NodePort(address, $0) }
  }

  package mutating func judge(openPorts open: Set<NodePort>) {
    guard isRunning else { return }
    guard let address, open.contains(NodePort(address, Self.agentPort)) else {
      condition = .unreachable
      return
    }
    openPorts = Set(hostPorts.indices.filter { open.contains(NodePort(address, hostPorts[$0])) })
  }

  /// The URLs that ``judge(answers:)`` needs to know.
  package var urlsToProbe: [String] { isReady ? checks.readiness.compactMap(url) : [] }

  package mutating func judge(answers: [String: HTTPResult]) {
    let passes = checks.readiness.allSatisfy { check in
      url(of: check).flatMap { answers[$0] }.map { check.readyCodes.contains($0.http) } == true
    }
    if isReady, !passes || passedHealthChecks < checks.health { condition = .pending }
  }

  /// Returns the URL that Marathon would ask (`NetworkInfo.scala`).
  private func url(of check: Checks.Readiness) -> String? {
    let (host, port): (IPv4Address?, Int?) =
      switch check.port {
      case .host(let index): (address, hostPorts.dropFirst(index).first)
      case .container(let port): (containerAddress, port)
      }
    guard let host, let port else { return nil }
    // With its slash, the path cannot change the host.
    let path = check.path.utf8.drop { $0 == UInt8(ascii: "/") }.map { byte in
      (0x21...0x7E).contains(byte) && !"\"\\@".utf8.contains(byte)
        ? String(Unicode.Scalar(byte)) : "%" + [byte].hexadecimal
    }
    return "http\(check.isSecure ? "s" : "")://\(host):\(port)/" + path.joined()
  }
}

/// What earlier listings have shown of the members that have no checks.
package struct Sightings: Hashable, Sendable {
  /// The seconds for which such a member must have looked ready, as in Nomad.
  package static let settlingTime: Int64 = 10

  /// The time since which each launch has looked ready, or nil while it does not.
  private var readySince: [String: Int64?] = [:]
  /// The indexes of the ports on which a member of each version has listened. Only those count,
  /// because Marathon gives a port even to an app that does not ask for one.
  private var servedPorts: [String: Set<Int>] = [:]

  package init() {}

  /// Takes a member without checks for ready only once it has served for ``settlingTime``.
  package mutating func judge(_ workload: inout Workload, at now: Int64) {
    func key(_ member: Workload.Member) -> String { "\(workload.id) \(member.oldVersion ?? "")" }
    let unchecked = workload.members.enumerated().filter { $1.checks.isEmpty }
    for (_, member) in unchecked {
      servedPorts[key(member), default: []].formUnion(member.openPorts ?? [])
    }
    for (index, member) in unchecked {
      let served = servedPorts[key(member), default: []].filter { $0 < member.hostPorts.count }
      let serves = member.isReady && member.openPorts?.isSuperset(of: served) != false
      let since = readySince[member.launch].map { $0 ?? now } ?? min(member.started ?? 0, now)
      readySince[member.launch] = .some(serves ? since : nil)
      if member.isReady, !serves || now - since < Self.settlingTime {
        workload.members[index].condition = .pending
      }
    }
  }
}
