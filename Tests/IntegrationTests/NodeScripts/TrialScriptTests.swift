import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

@Suite(.limited(.io), .needs(.sandbox)) struct TrialScriptTests {
  private let sandbox: InstallSandbox
  private let id = "/dcosforge-trial-up-1-0"
  private let program = "var/lib/dcosforge/dcosforge-trial-up-1.sh"

  private static let marathon = """
    import http.server, json, os, socketserver
    path = "/var/stub/apps"
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            apps = json.load(open(path)) if os.path.exists(path) else {}
            code = 200
            if self.command == "POST":
                app = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                code = 409 if app["id"] in apps else 201
                apps[app["id"]] = app
            elif self.command == "DELETE":
                code = 200 if apps.pop(self.path[8:].removesuffix("?force=true"), None) else 404
            with open(path, "w") as file:
                json.dump(apps, file)
            self.send_response(code)
            self.end_headers()
            body = {"apps": list(apps.values())} if "/apps" in self.path else []
            self.wfile.write(json.dumps(body).encode())
        do_POST = do_DELETE = do_GET
    socketserver.TCPServer(("10.1.1.49", 8080), Handler).serve_forever()
    """

  init() throws {
    sandbox = try InstallSandbox()
    try sandbox.node.write("var/stub/server.py", Self.marathon)
  }

  private func run(_ part: TrialRequest.Part, before: String = "") async throws -> TrialReport {
    let task = TrialRequest(part, run: "up-1", at: Samples.address("10.1.1.49"))
    let result = try await sandbox.node.run(
      task.script, before: sandbox.start("http", "10.1.1.49:8080") + before)
    return try TrialReport(result, on: Samples.name("lxzk01"))
  }

  @Test func launchingOrDeletingDcosforgesMarathonTestAppsTwiceHasTheSameEffectAsOnce() async throws
  {
    for _ in 1...2 {
      let report = try await run(.launch([id: "it's"], hasVolumes: false))
      #expect(report.apps?.map(\.id) == [id] && sandbox.node.read(program) != nil)
    }
    for _ in 1...2 {
      let report = try await run(.delete([id]))
      #expect(report.apps?.isEmpty == true && sandbox.node.read(program) == nil)
    }
  }

  @Test(arguments: FullDiskScriptTests.Shortage.allCases)
  func masterWithAFullRootRefusesTheTrialAndSaysWhy(_ shortage: FullDiskScriptTests.Shortage)
    async throws
  {
    let report = try await run(.launch([id: "a"], hasVolumes: false), before: shortage.filling())
    #expect(report.isRefused && report.reason.hasSuffix("No space left on device"))
    #expect(try await run(.delete([])).apps?.isEmpty == true)
  }

  @Test func afterARebootASystemdUnitDeletesTheTestAppsThatDcosforgeLeftInMarathonAndNoOthers()
    async throws
  {
    let others = #"{"a": {"id": "/web"}, "b": {"id": "/dcosforge-trial-up-12-0"}}"#
    try sandbox.node.write("var/stub/apps", others)
    let report = try await run(.launch([id: "a"], hasVolumes: true))
    #expect(report.apps?.count == 1)
    let boot = """
      sleep() { :; }; export -f sleep
      $(sed -n s/ExecStart=//p /etc/systemd/system/multi-user.target.wants/dcosforge-trial-*)
      """
    _ = try await sandbox.node.run(boot, before: sandbox.start("http", "10.1.1.49:8080"))
    #expect(sandbox.node.read("var/stub/apps") == others && sandbox.node.read(program) == nil)
  }

  @Test(arguments: [
    "", "var/lib/dcosforge/rebuild", "var/lib/dcosforge/restoring",
    "var/lib/dcosforge/restore.tar.gz",
    "etc/systemd/system/dcos-etcd.service.d/dcosforge-restore.conf",
  ])
  func launchingMarathonTestAppsIsRefusedWhileRestoreIsPending(file: String) async throws {
    if !file.isEmpty { try sandbox.node.write(file, "x") }
    let report = try await run(.launch([id: "a"], hasVolumes: file.isEmpty))
    #expect(report.isRefused && report.reason.hasPrefix("a restore"))
    #expect((sandbox.node.read("var/stub/apps") ?? "{}") == "{}")
  }
}
