import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the script that waits for cloud-init, and of how its result is interpreted.
@Suite(.limited(.io), .needs(.sandbox)) struct CloudInitScriptTests {
  private let sandbox: NodeSandbox

  init() throws {
    sandbox = try NodeSandbox()
    try sandbox.program("usr/local/sbin/cloud-init", "")
    try sandbox.makeDirectory("run/cloud-init")
    try root(gibibytes: 59)
  }

  private func root(gibibytes: Int) throws {
    try sandbox.program(
      "usr/local/sbin/df", "echo head; echo /dev/vda1 \(gibibytes << 20) 1 1 1% /")
  }

  /// Runs the script as if on `node`, by default the one that has the sandbox's hostname.
  private func wait(
    on node: NodeSpec = Samples.spec.nodes[1], limit: Int = 600, before: String = ""
  ) async throws -> CloudInitReport {
    let script = CloudInitRequest(for: node).script
      .replacing("cloud_init_limit='3600'", with: "cloud_init_limit=\(limit)")
      .replacing("try % 10", with: "try % 1")
    return try CloudInitRequest(for: node).report(
      of: await sandbox.run(script, before: before), on: node.name)
  }

  private func end(with errors: String...) throws {
    let result = ["v1": ["datasource": "DataSourceNoCloud", "errors": errors] as [String: Any]]
    let data = try JSONSerialization.data(withJSONObject: result, options: .prettyPrinted)
    try sandbox.write("run/cloud-init/result.json", String(decoding: data, as: UTF8.self))
  }

  /// A failed module fails the unit of its boot stage, but cloud-init still runs the later stages.
  @Test func waitForCloudInitContinuesAfterOneOfItsEarlyBootStagesFails() async throws {
    try sandbox.unit("cloud-config", active: "failed")
    let result = #"{"v1": {"errors": []}}"#
    // cloud-init's `result.json` appears only after the waiting script has checked for it twice.
    let report = try await wait(
      before: """
        sleep() {
          [ ! -e /run/slept ] || echo '\(result)' >/run/cloud-init/result.json
          : >/run/slept
        }
        """)
    #expect(sandbox.read("run/cloud-init/result.json") != nil)
    #expect(report.warnings == [])
  }

  @Test func failureOfNonessentialModuleIsOnlyAWarning() async throws {
    try end(
      with: "('locale', ProcessExecutionError('exit code: 1\\nStdout: -'))",
      "(u'scripts-user', RuntimeError('Runparts: 1 failures'))", "no module at all")
    #expect(
      try await wait().warnings == [
        "cloud-init module locale failed: ProcessExecutionError('exit code: 1\\nStdout: -')",
        "cloud-init module scripts_user failed: RuntimeError('Runparts: 1 failures')",
        "cloud-init: no module at all",
      ])
  }

  @Test func recoverableCloudInitErrorsAreReportedAsWarnings() async throws {
    try end()
    try sandbox.write(
      "run/cloud-init/status.json",
      #"""
      {"v1": {"datasource": "DataSourceNoCloud", "stage": null, "modules-config":
        {"errors": [], "start": 1.5,
        "recoverable_errors": {"WARNING": ["Running module ntp failed"]}}}}
      """#)
    #expect(
      try await wait().warnings == ["cloud-init: recoverable error: Running module ntp failed"])
  }

  @Test func cloudInitHostnameOrGrowpartErrorIsFatalOnlyIfTheNameOrDiskSizeIsWrong() async throws {
    try end(with: "('set-hostname', OSError())", "('growpart', OSError())")
    #expect(try await wait().warnings.count == 2)
    let name = await #expect(throws: ForgeError.self) { try await wait(on: Samples.spec.nodes[2]) }
    #expect(
      name?.summary == "cloud-init failed: the hostname is lxzk01" && name?.code == .cloudInit)
    try root(gibibytes: 8)
    let disk = await #expect(throws: ForgeError.self) { try await wait() }
    #expect(disk?.observed == "('growpart', OSError())")
    var existing = Samples.spec.nodes[2]
    existing.existing = ExistingMachine(hostKey: [])
    #expect(try await wait(on: existing).warnings.count == 2)
    try end()
    #expect(try await wait().warnings.first?.hasSuffix("does the image have growpart?") == true)
  }

  @Test func waitForCloudInitFailsOnTimeoutOrWhenItsFinalBootStageFails() async throws {
    let late = await #expect(throws: ForgeError.self) { try await wait(limit: 1) }
    #expect(late?.observed.contains("did not finish within") == true)
    try sandbox.unit("cloud-final", active: "failed")
    let failed = await #expect(throws: ForgeError.self) { try await wait() }
    #expect(failed?.observed.contains("last words of the journal") == true)
  }

  @Test(arguments: [false, true])
  func waitForCloudInitReturnsAtOnceWhenItIsDisabledOrAbsent(isAbsent: Bool) async throws {
    if isAbsent {
      try sandbox.remove("usr/local/sbin/cloud-init")
    } else {
      try sandbox.write("etc/cloud/cloud-init.disabled", "")
    }
    #expect(try await wait(limit: 1).warnings == [])
  }
}
