import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

@Suite(.limited(.io), .needs(.sandbox)) struct ReleaseScriptTests {
  private let sandbox: InstallSandbox

  /// A Marathon stub with the fields of `TaskConversion.scala` and `PodStatusConversion.scala`.
  private static let marathon = """
    import http.server, json, os, socketserver
    def unless_wiped(id, entry): return [] if os.path.exists("/var/stub/" + id) else [entry]
    def volumes(id): return [{"persistenceId": id, "containerPath": "data"}]
    def task(id, **more):
        return unless_wiped(id, dict(
            id=id, appId="/prod/db", slaveId="S1", host="10.1.1.13", state="TASK_STAGING", **more))
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            body, ids = {}, []
            if (self.command, self.path) == ("POST", "/v2/tasks/delete?wipe=true"):
                assert self.headers["Content-Type"] == "application/json"
                ids = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["ids"]
            elif self.command == "DELETE":
                assert self.path == "/v2/pods/a/pod::instances/a_pod.instance-1?wipe=true"
                ids = ["a_pod.instance-1"]
            elif self.path == "/v2/tasks":
                body = {"tasks": task("prod_db.1", localVolumes=volumes("one")) + task("plain.1")
                    + task("prod_db.2", localVolumes=volumes("two"))}
            elif self.path == "/v2/pods/::status":
                body = [{"id": "/a/pod", "instances": unless_wiped("a_pod.instance-1", {
                    "id": "a_pod.instance-1", "agentId": "S1", "agentHostname": "10.1.1.13",
                    "containers": [{"status": "TASK_KILLED"}], "localVolumes": volumes("three")})}]
            for id in ids: open("/var/stub/" + id, "w").close()
            self.send_response(200)
            self.end_headers()
            self.wfile.write(json.dumps(body).encode())
        do_POST = do_DELETE = do_GET
    socketserver.TCPServer(("10.1.1.49", 8080), Handler).serve_forever()
    """

  init() throws { sandbox = try InstallSandbox() }

  private func release(_ instances: [ResidentInstance]) async throws -> [ResidentInstance] {
    let master = Samples.spec.nodes(.master)[0]
    let task = ResidentsRequest(releasing: instances, at: Samples.address("10.1.1.49"))
    let result = try await sandbox.node.run(
      task.script, before: sandbox.start("http", "10.1.1.49:8080"))
    return try ResidentsReport(result, on: master.name).instances
  }

  @Test func releasingAnAppsAndAPodsInstanceTwiceRemovesOnlyThose() async throws {
    try sandbox.node.write("var/stub/server.py", Self.marathon)
    let all = try await release([])
    try #require(all.map(\.volumes) == [["three"], ["one"], ["two"]])
    #expect(all.map(\.hasEnded) == [true, false, false])
    #expect(all.allSatisfy { $0.agentID == "S1" && $0.host == "10.1.1.13" })
    for _ in 1...2 { #expect(try await release([all[0], all[1]]) == [all[2]]) }
  }

  @Test func instanceWhoseIDWouldChangeACommandIsRejected() async throws {
    try sandbox.node.write("var/stub/server.py", Self.marathon.replacing("db.2", with: "db;2"))
    let error = await #expect(throws: ForgeError.self) { try await release([]) }
    #expect(error?.observed.contains("malformed") == true)
  }
}
