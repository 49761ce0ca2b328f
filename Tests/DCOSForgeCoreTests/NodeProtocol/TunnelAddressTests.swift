import Testing

@testable import ForgeNodeProtocol
@testable import ForgeTestBasics

@Suite(.limited(.cpu)) struct TunnelAddressTests {
  private static let host = "Host: 127.0.0.1:8000"
  private let address = TunnelAddress(of: "x", port: 8000)

  private func request(_ line: String, _ fields: [String] = [host]) -> HTTPHead {
    HTTPHead("\(line) HTTP/1.1", fields)
  }

  /// Returns what the client gets if the response arrives one byte at a time.
  private func passed(_ text: String, after line: String = "GET /") throws -> String {
    var response = TunnelResponse(to: request(line), at: address)
    var bytes: [UInt8] = []
    for byte in text.utf8 {
      let next = response.pass([byte])
      bytes += try #require(next)
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  @Test func defaultPortStaysWhatEarlierSetupsOfTheDCOSCLIStored() {
    #expect(TunnelAddress(of: "1000 /state/north ").url == "http://127.0.0.1:26883")
    #expect(TunnelAddress(of: "1001 /state/north ").url == "http://127.0.0.1:26964")
  }

  @Test(arguments: [
    ("POST /service/marathon/v2/apps", [host]), ("GET /mesos/", ["host:\tlocalhost:8000 "]),
    ("GET /mesos/", [host, "Sec-Fetch-Site: none"]),
    (
      "PUT /service/marathon/v2/apps/db",
      [
        host, "Origin: http://127.0.0.1:8000", "Sec-Fetch-Site: same-origin",
        "Referer: http://127.0.0.1:8000/",
      ]
    ),
    ("GET /", [host, "Sec-Fetch-Site: cross-site", "Sec-Fetch-Dest: document"]),
  ])
  func requestOfAClientOrOfTheDashboardPasses(_ line: String, _ fields: [String]) {
    #expect(address.refusal(of: request(line, fields)) == nil)
  }

  @Test(arguments: [
    ("GET /", []), ("GET /", ["Host: rebound.example:8000"]),
    ("GET /", [host, "Host: rebound.example:8000"]),
    ("POST /", [host, "Origin: https://other.example"]), ("POST /x", [host, "origin: null"]),
    ("GET /socket", [host, "Origin: http://127.0.0.1:8001", "Upgrade: websocket"]),
    ("GET /x", [host, "Sec-Fetch-Site: same-site"]),
    ("GET /exhibitor/stop", [host, "Sec-Fetch-Site: cross-site", "Sec-Fetch-Dest: document"]),
    ("GET /", [host, "Sec-Fetch-Site: cross-site", "Sec-Fetch-Dest: iframe"]),
    ("GET /x", [host, "Referer: http://127.0.0.1:8000.other.example/"]),
  ])
  func requestOfAnotherSiteIsRefused(_ line: String, _ fields: [String]) {
    #expect(address.refusal(of: request(line, fields)) != nil)
  }

  @Test(arguments: [
    ("/marathon", "http://127.0.0.1/marathon/", "http://127.0.0.1:8000/marathon/"),
    ("/mesos", "http://127.0.0.1:8000/mesos/", "http://127.0.0.1:8000/mesos/"),
    ("/service/a/", "http://127.0.0.1:8000/ui/", "http://127.0.0.1:8000/service/a/ui/"),
    ("/marathon/", "http://127.0.0.1:8000/ui/", "http://127.0.0.1:8000/service/marathon/ui/"),
    ("/service/a/", "http://127.0.0.1:8000/service/a/x", "http://127.0.0.1:8000/service/a/x"),
    ("/service/a", "/service/a/", "/service/a/"),
    ("/login", "https://auth.example/login", "https://auth.example/login"),
  ])
  func redirectStaysInTheTunnel(_ path: String, _ sent: String, _ expected: String) throws {
    #expect(
      try passed("HTTP/1.1 302 Found\r\nLocation: \(sent)\r\n\r\n", after: "GET \(path)")
        == "HTTP/1.1 302 Found\r\nConnection: close\r\nLocation: \(expected)\r\n\r\n")
  }

  @Test func onlyTheLastHeadOfAResponseIsChanged() throws {
    let start = "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nX-Name: é\r\n"
    let body = "\r\nHTTP/1.1 200 OK\r\n\r\n"
    #expect(
      try passed(start + "connection: keep-alive\r\n" + body)
        == start + "Connection: close\r\n" + body)
    let upgrade = "HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\n\r\nframe"
    #expect(try passed(upgrade) == upgrade)
  }

  @Test func endlessHeadEndsTheResponse() {
    var response = TunnelResponse(to: request("GET /"), at: address)
    let passed = response.pass(Array(repeating: 0x41, count: HTTPHead.sizeLimit))
    #expect(passed == nil)
  }
}
