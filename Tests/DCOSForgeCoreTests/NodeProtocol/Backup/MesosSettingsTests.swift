import Testing

@testable import ForgeNodeProtocol

/// Tests of the Mesos API calls that restore quotas and maintenance schedules. `lab/run drill`
/// sends the same calls to real Mesos.
@Suite struct MesosSettingsTests {
  private func settings(quota: String = "", machines: [String] = []) throws -> MesosSettings {
    let ids = machines.map { #"{"hostname":"\#($0)"}"# }.joined(separator: ",")
    let window =
      #"{"machine_ids":[\#(ids)],"unavailability":{"start":{"nanoseconds":9007199254740993}}}"#
    let windows = machines.isEmpty ? "" : #""windows":[\#(window)]"#
    return try #require(
      MesosSettings(
        quota: Array(#"{"get_quota":{"status":{\#(quota)}}}"#.utf8), weights: nil,
        maintenance: Array(#"{"get_maintenance_schedule":{"schedule":{\#(windows)}}}"#.utf8)))
  }

  @Test func quotaIsRestoredWithSetQuotaOrUpdateQuotaDependingOnItsFormat() throws {
    let info = #"{"role":"a","guarantee":[]}"#
    let config = #"{"role":"a","limits":{}}"#
    let old = try settings(quota: #""infos":[\#(info)]"#)
    #expect(
      old.changes(to: try settings(quota: #""infos":[{"role":"a"},{"role":"b"}]"#))
        .flatMap(\.calls).map(\.body) == [
          #"{"remove_quota":{"role":"a"},"type":"REMOVE_QUOTA"}"#,
          #"{"set_quota":{"quota_request":{"force":true,"guarantee":[],"role":"a"}},"#
            + #""type":"SET_QUOTA"}"#,
        ])
    let new = try settings(quota: #""infos":[\#(info)],"configs":[\#(config)]"#)
    #expect(
      new.changes(to: try settings()).flatMap(\.calls).map(\.body) == [
        #"{"type":"UPDATE_QUOTA","update_quota":{"force":true,"#
          + #""quota_configs":[{"limits":{},"role":"a"}]}}"#
      ])
    #expect(new.changes(to: new).isEmpty)
  }

  /// A call replaces the whole schedule, and Mesos rejects a schedule that lists a machine twice.
  @Test func restoreKeepsMaintenanceThatWasScheduledAfterTheBackup() throws {
    let changes = try settings(machines: ["a", "b"]).changes(to: settings(machines: ["b", "c"]))
    #expect(changes.map(\.description) == ["maintenance of a: scheduled again"])
    let body = try #require(changes.first?.calls.first?.body)
    #expect(body.matches(of: /"hostname":"(.)"/).map(\.1) == ["b", "c", "a"])
    #expect(body.contains("9007199254740993"))
  }
}
