package import ForgeModel
import ForgeSupport

/// The quotas, weights and maintenance schedule that operators store in Mesos's registry. See
/// `docs/operator-http-api.md` of Apache Mesos; `UPDATE_QUOTA` exists since Mesos 1.9.
package struct MesosSettings: Hashable, QueryReport {
  package static let query = ClusterQuery.settings

  /// Each role's `QuotaConfig`, which includes limits, or its `QuotaInfo` before Mesos 1.9.
  private var quotas: [String: JSONValue] = [:]
  private var hasQuotaConfigs = false
  private var weights: [String: JSONValue] = [:]
  private var windows: [JSONValue] = []

  /// A difference between a backup and the cluster, with the calls that restore the backup's value.
  package struct Change: Hashable, Sendable {
    package var description: String
    package var calls: [OperatorCall]
  }

  /// Parses the responses to `GET_QUOTA`, `GET_WEIGHTS` and `GET_MAINTENANCE_SCHEDULE`.
  package init?(quota: [UInt8]?, weights: [UInt8]?, maintenance: [UInt8]?) {
    let status = Self.result(of: "get_quota", in: quota)?["status"]
    let weights = Self.result(of: "get_weights", in: weights)
    let schedule = Self.result(of: "get_maintenance_schedule", in: maintenance)?["schedule"]
    guard status != nil || weights != nil || schedule != nil else { return nil }
    hasQuotaConfigs = status?["configs"] != nil
    quotas = Self.byRole(status?["configs"] ?? status?["infos"])
    self.weights = Self.byRole(weights?["weight_infos"])
    windows = schedule?["windows"]?.items ?? []
  }

  package init(_ report: NodeReport, from address: IPv4Address, on node: NodeName)
    throws(ForgeError)
  {
    var bodies: [[UInt8]] = []
    for request in ClusterQuery.settings.requests {
      let reading = try report.answer(to: request.kind)
      _ = try reading.answer(JSONValue.self, from: "Mesos", on: node)
      bodies.append(Array(reading.text.utf8))
    }
    guard let settings = Self(quota: bodies[0], weights: bodies[1], maintenance: bodies[2]) else {
      throw ForgeError.queryFailure(from: "Mesos", on: node, "unexpected response")
    }
    self = settings
  }

  /// Returns the changes that restore these settings on a cluster that has `live`. Roles that only
  /// `live` has are left unchanged, as are machines that it already schedules for maintenance.
  package func changes(to live: MesosSettings) -> [Change] {
    var changes: [Change] = []
    for (role, quota) in quotas.sorted(by: { $0.key < $1.key }) where live.quotas[role] != quota {
      let exists = live.quotas[role] != nil
      changes.append(
        Change(
          description: "quota of role \(role.printable): \(exists ? "reverted" : "restored")",
          calls: calls(setting: quota, of: role, replacing: exists)))
    }
    for (role, info) in weights.sorted(by: { $0.key < $1.key }) where live.weights[role] != info {
      let verb = live.weights[role] == nil ? "restored" : "reverted"
      changes.append(
        Change(
          description: "weight of role \(role.printable): \(verb)",
          calls: [Self.call("update_weights", ["weight_infos": .array([info])])]))
    }
    let scheduled = Set(MaintenanceSchedule.machines(in: live.windows))
    // The agents that dcosforge had closed at the time of the backup are not closed again.
    let lacking = MaintenanceSchedule(windows: windows).others.compactMap { window -> JSONValue? in
      let machines = MaintenanceSchedule.machines(in: [window]).filter { !scheduled.contains($0) }
      guard !machines.isEmpty, let time = window["unavailability"] else { return nil }
      return .object(["machine_ids": .array(machines), "unavailability": time])
    }
    guard !lacking.isEmpty else { return changes }
    let names = MaintenanceSchedule.machines(in: lacking).compactMap {
      ($0["hostname"] ?? $0["ip"])?.text
    }
    return changes + [
      Change(
        description: "maintenance of \(names.joined(separator: ", ").printable): scheduled again",
        calls: [.schedule(live.windows + lacking)])
    ]
  }

  /// Returns the calls that set a quota, with `force` because agents may not have registered yet.
  private func calls(setting quota: JSONValue, of role: String, replacing: Bool) -> [OperatorCall] {
    guard !hasQuotaConfigs else {
      return [
        Self.call("update_quota", ["force": .boolean(true), "quota_configs": .array([quota])])
      ]
    }
    let request = JSONValue.object([
      "force": .boolean(true), "role": .string(role), "guarantee": quota["guarantee"] ?? .array([]),
    ])
    return (replacing ? [Self.call("remove_quota", ["role": .string(role)])] : [])
      + [Self.call("set_quota", ["quota_request": request])]
  }

  fileprivate static func call(
    _ name: String, _ fields: KeyValuePairs<String, JSONValue>
  ) -> OperatorCall {
    let call = JSONValue.object(["type": .string(name.uppercased()), name: .object(fields)])
    return .update(body: (try? call.lineJSON()) ?? "")
  }

  private static func result(of call: String, in body: [UInt8]?) -> JSONValue? {
    ReportText.decodeLarge(JSONValue.self, from: body)?[call]
  }

  private static func byRole(_ list: JSONValue?) -> [String: JSONValue] {
    (list?.items ?? []).reduce(into: [:]) { index, item in
      if let role = item["role"]?.text { index[role] = item }
    }
  }
}

extension OperatorCall {
  static func schedule(_ windows: [JSONValue]) -> OperatorCall {
    MesosSettings.call(
      "update_maintenance_schedule", ["schedule": .object(["windows": .array(windows)])])
  }
}
