package import ForgeModel
import ForgeSupport

/// Mesos's maintenance schedule, in which dcosforge has one window of its own. From DC/OS 1.12 on,
/// Marathon declines the offers of the agents in it, whatever their IDs (`ResourceMatcher.scala`).
package struct MaintenanceSchedule: Hashable, QueryReport {
  package static let query = ClusterQuery.maintenance

  /// The window of dcosforge, which no operator would choose: from 1970 on, without an end.
  private static let unavailability = JSONValue.object([
    "start": .object(["nanoseconds": .integer(1_000_000_000)])
  ])

  /// The operators' own windows.
  let others: [JSONValue]
  /// The host name of each agent in the window of dcosforge.
  package var closed: [IPv4Address: String] = [:]

  init(windows: [JSONValue]) {
    others = windows.filter { $0["unavailability"] != Self.unavailability }
    for machine in Self.machines(in: windows.filter { !others.contains($0) }) {
      guard let address = machine["ip"]?.text.flatMap({ IPv4Address($0) }) else { continue }
      closed[address] = machine["hostname"]?.text ?? "\(address)"
    }
  }

  package init(_ report: NodeReport, from address: IPv4Address, on node: NodeName)
    throws(ForgeError)
  {
    let answer = try report.answer(to: .maintenance).answer(
      JSONValue.self, from: "Mesos", on: node)
    // An update replaces the whole schedule, so a response that is not one must not count as empty.
    guard let schedule = answer["get_maintenance_schedule"]?["schedule"] else {
      throw .queryFailure(from: "Mesos", on: node, "the response has no maintenance schedule")
    }
    self.init(windows: schedule["windows"]?.items ?? [])
  }

  /// Puts the agent into the window, unless it has one from an operator: Mesos allows only one.
  package mutating func close(_ address: IPv4Address, hostname: String) {
    if !hasOperatorsWindow(address, hostname: hostname) { closed[address] = hostname }
  }

  package func hasOperatorsWindow(_ address: IPv4Address, hostname: String) -> Bool {
    operatorsWindow(address, hostname: hostname) != nil
  }

  /// Returns whether the agent is in a window that has begun and not ended at `time`, in
  /// milliseconds since 1970 (Marathon's `Availability.scala`).
  package func isUnavailable(_ address: IPv4Address, hostname: String, at time: Int64) -> Bool {
    guard let window = operatorsWindow(address, hostname: hostname) else {
      return closed[address]?.lowercased() == hostname.lowercased()
    }
    func milliseconds(_ name: String) -> Int64? {
      guard case .integer(let count)? = window["unavailability"]?[name]?["nanoseconds"] else {
        return nil
      }
      return Int64(count / 1_000_000)
    }
    guard let start = milliseconds("start"), start <= time else { return false }
    return milliseconds("duration").map { time < start + $0 } ?? true
  }

  private func operatorsWindow(_ address: IPv4Address, hostname: String) -> JSONValue? {
    others.first { window in
      Self.machines(in: [window]).contains { machine in
        machine["ip"]?.text == "\(address)"
          && machine["hostname"]?.text?.lowercased() == hostname.lowercased()
      }
    }
  }

  /// The call that replaces Mesos's schedule with this one.
  package var update: OperatorCall {
    let machines = closed.sorted { $0.key < $1.key }.map { address, hostname in
      JSONValue.object(["hostname": .string(hostname), "ip": .string("\(address)")])
    }
    let own = JSONValue.object([
      "machine_ids": .array(machines), "unavailability": Self.unavailability,
    ])
    return .schedule(others + (machines.isEmpty ? [] : [own]))
  }

  static func machines(in windows: [JSONValue]) -> [JSONValue] {
    windows.flatMap { $0["machine_ids"]?.items ?? [] }
  }
}
