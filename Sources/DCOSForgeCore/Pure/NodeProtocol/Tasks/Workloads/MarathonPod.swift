import ForgeModel

/// A pod as Marathon lists it (`podStatus.raml`).
struct MarathonPod: Decodable {
  struct Spec: Decodable {
    struct Scaling: Decodable { var instances: Marathon.Count? }
    struct Container: Decodable {
      struct Endpoint: Decodable { var hostPort: Marathon.Port? }
      var healthCheck: Marathon.HealthCheck?
      var resources: [String: Marathon.Amount]?
      var endpoints: [Endpoint]?
    }
    struct Scheduling: Decodable {
      struct Placement: Decodable {
        var constraints: [Constraint]?
        var acceptedResourceRoles: [String]?
      }
      struct Constraint: Decodable {
        var fieldName, `operator`: String
        var value: String?
      }
      var placement: Placement?
      var upgrade: Marathon.Strategy?
    }
    var version: String?
    var scaling: Scaling?
    var scheduling: Scheduling?
    var containers: [Container]?
    var executorResources: [String: Marathon.Amount]?
    var volumes: [Marathon.Volume]?

    var demand: Demand {
      let (containers, placement) = (containers ?? [], scheduling?.placement)
      let parts = (containers.map(\.resources) + [executorResources]).compactMap(\.self).joined()
      let ports = containers.flatMap { $0.endpoints ?? [] }.compactMap(\.hostPort?.wrappedValue)
      return Demand(
        amounts: Dictionary(parts.map { ($0.key, $0.value.wrappedValue) }, uniquingKeysWith: +),
        ports: ports.filter { $0 > 0 }, roles: placement?.acceptedResourceRoles ?? ["*"],
        constraints: (placement?.constraints ?? []).map {
          .init([$0.fieldName, $0.operator, $0.value ?? ""])
        })
    }
  }

  struct Instance: Decodable {
    struct Container: Decodable {
      struct Condition: Decodable { var value, reason: String? }
      struct Endpoint: Decodable { var allocatedHostPort: Marathon.Port? }
      var status, containerId: String?
      var conditions: [Condition]?
      var endpoints: [Endpoint]?
    }
    var id, status: String
    var statusSince, agentId, agentHostname, specReference: String?
    var containers: [Container]?
    var localVolumes: [Marathon.LocalVolume]?

    /// The states are those of `PodStatusConversion.scala`, which applies the checks of the
    /// instance's own version.
    var member: Workload.Member {
      let containers = containers ?? []
      let states = Set(containers.map(\.status))
      let conditions = containers.flatMap { $0.conditions ?? [] }
      let isFailing = conditions.contains {
        $0.value == "false" && $0.reason == "health-reported-by-mesos"
      }
      let condition: Workload.Member.Condition =
        switch status {
        case "STABLE": .ready
        case "STAGING": .pending
        case "DEGRADED" where !states.contains("TASK_UNREACHABLE"): isFailing ? .failing : .pending
        default: states.contains("TASK_KILLING") ? .failing : .ended
        }
      var member = Workload.Member(id: id, condition, on: agentHostname.flatMap { IPv4Address($0) })
      member.launch = containers.compactMap(\.containerId).min() ?? id
      member.isRunning = condition != .ended && states.contains("TASK_RUNNING")
      member.agentID = agentId
      member.hostPorts = containers.flatMap { $0.endpoints ?? [] }
        .compactMap(\.allocatedHostPort?.wrappedValue)
      member.started = condition == .ended ? nil : Marathon.seconds(statusSince)
      member.volumes = (localVolumes ?? []).map(\.persistenceId)
      return member
    }
  }

  var id: String
  var spec: Spec
  var instances: [Instance]?

  /// Scaling changes a pod's version too, so an instance is old only if the pod `isRestarting`.
  func workload(isRestarting: Bool) -> Workload {
    let checks = Marathon.checks((spec.containers ?? []).compactMap(\.healthCheck))
    let members = (instances ?? []).map { instance in
      var member = instance.member
      let version = instance.specReference?.split(separator: "/").last.map(String.init)
      if isRestarting, Marathon.milliseconds(version) != Marathon.milliseconds(spec.version) {
        member.oldVersion = version
      }
      (member.checks, member.passedHealthChecks) = (checks, checks.health)
      return member
    }
    var pod = Workload(
      .pod, id, wanted: spec.scaling?.instances?.wrappedValue ?? 1, members: members)
    pod.checks = checks
    pod.hasVolumes = spec.volumes?.contains { $0.persistent != nil } ?? false
    pod.demand = spec.demand
    pod.minimumHealthCapacity = spec.scheduling?.upgrade?.share ?? 1
    return pod
  }
}
