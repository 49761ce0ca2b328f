@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestSamples

extension InstallSandbox {
  /// A Python program that runs one of three stub servers, selected by its arguments.
  ///
  /// `http ADDRESS:PORT [TEXT]` responds to a path with the matching file in `/var/stub/answers`,
  /// whose name has underscores for slashes, or with 404. A file that contains `redirect HOST:PORT`
  /// causes a redirect. Like Cosmos, the server requires the exact media type for `/capabilities`.
  /// Like Mesos, it echoes the `jsonp` parameter of `/version`, after TEXT seconds if given.
  ///
  /// `zookeeper ADDRESS:PORT [TEXT]` responds to `srvr` and `mntr` with TEXT, or else stays silent.
  ///
  /// `reset ADDRESS:PORT` resets each connection.
  static let server = #"""
    import http.server, os, socket, socketserver, sys, time
    kind, at = sys.argv[1], sys.argv[2]
    host, port = at.split(":")
    CAPABILITIES = "application/vnd.dcos.capabilities+json;charset=utf-8;version=v1"
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            posted = self.rfile.read(int(self.headers["Content-Length"])).decode()
            self.path += "?" + posted.replace("/", "_")
            self.do_GET()
        def do_GET(self):
            name = "/var/stub/answers/" + at + self.path.replace("/", "_")
            body = open(name, "rb").read() if os.path.exists(name) else None
            if self.path.startswith("/version"):
                time.sleep(float(sys.argv[3]) if len(sys.argv) > 3 else 0)
                body = self.path.partition("jsonp=")[2].encode() + b"({})"
            if body is None:
                self.send_error(404)
            elif self.path == "/capabilities" and self.headers["Accept"] != CAPABILITIES:
                self.send_error(400)
            elif body.startswith(b"unavailable ") and (left := int(body.split()[1])):
                open(name, "w").write(f"unavailable {left - 1}")
                self.send_error(503)
            elif body.startswith(b"redirect "):
                self.send_response(307)
                self.send_header("Location", "//" + body.split()[1].decode() + \#
    self.path.split("?")[0])
                self.end_headers()
            else:
                self.send_response(200)
                self.end_headers()
                self.wfile.write(body)
        def log_message(self, *rest):
            pass
    class Words(socketserver.BaseRequestHandler):
        def handle(self):
            if kind == "reset":
                self.request.recv(1)  # closing with unread bytes sends RST
                self.request.close()
            elif self.request.recv(4) in (b"srvr", b"mntr"):
                if len(sys.argv) > 3:
                    self.request.sendall(sys.argv[3].encode())
                else:
                    time.sleep(60)
    class Server(socketserver.ThreadingTCPServer):
        allow_reuse_address, daemon_threads = True, True
    Server((host, int(port)), Handler if kind == "http" else Words).serve_forever()
    """#

  func start(_ kind: String, _ at: String, _ text: String? = nil) -> String {
    let host = at.split(separator: ":")[0]
    let port = at.split(separator: ":")[1]
    let word = text.map { $0.shellQuoted } ?? ""
    return """
      ip address add \(host)/32 dev lo 2>/dev/null
      python3 /var/stub/server.py \(kind) \(at) \(word) >/dev/null 2>&1 &
      for i in {1..3000}; do : 2>/dev/null </dev/tcp/\(host)/\(port) && break; sleep 0.1; done
      SECONDS=0

      """
  }

  func answer(_ at: String, _ path: String, _ text: String) throws {
    let name = path.replacing("/", with: "_")
    try node.write("var/stub/answers/\(at)\(name)", text)
  }

  /// Runs the script that reads definitions from the first master. The test must first write
  /// ``server`` to `var/stub/server.py`.
  func readWorkloads(apps: String, jobs: String) async throws -> CommandResult {
    try answer("10.1.1.49:8080", "/v2/apps", apps)
    try answer("10.1.1.49:8080", "/v2/pods", DefinitionSamples.pods)
    try answer("10.1.1.49:8080", "/v2/groups?embed=group.groups", DefinitionSamples.groups)
    try answer("10.1.1.49:9000", "/v1/jobs?embed=schedules", jobs)
    return try await node.run(
      QueryRequest<Definitions>(at: Samples.spec.nodes(.master)[0].address).script,
      before: start("http", "10.1.1.49:8080") + start("http", "10.1.1.49:9000"))
  }
}
