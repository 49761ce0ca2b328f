package import ForgeDCOS
import ForgeEngine
package import ForgeModel
package import ForgeNodeProtocol
import ForgePorts
import ForgeSupport

/// A probe of the masters' web UIs, each from its own master.
package struct WebCheck: Sendable {
  private typealias Page = (port: Int, path: String)

  /// The exit statuses that `curl` would have (libcurl-errors(3)), and that of `ssh`.
  private enum Status {
    static let refused = 7, timedOut = 28, noResponse = 52, noLogin = 255
  }

  private let relay: MasterRelay

  package init(_ relay: MasterRelay) { self.relay = relay }

  /// Returns a result for each endpoint, and the errors of the masters that could not be asked.
  package func ask(_ endpoints: [Endpoint]) async -> (readings: [HTTPResult], errors: [ForgeError])
  {
    let answers = await Self.each(relay.masters) { (master) async throws(ForgeError) in
      try await ask(Endpoint.Service.allCases.map { ($0.port, $0.path) }, on: master)
    }
    var readings: [Endpoint: HTTPResult] = [:]
    var errors: [ForgeError] = []
    for (master, answer) in zip(relay.masters, answers) {
      let own = Endpoint.Service.allCases.map { Endpoint($0, on: master) }
      switch answer {
      case .success(let results): readings.merge(zip(own, results)) { $1 }
      case .failure(let error):
        errors.append(error)
        for endpoint in own {
          readings[endpoint] = HTTPResult(
            status: Status.noLogin, http: 0, url: endpoint.url, error: error.summary)
        }
      }
    }
    return (endpoints.compactMap { readings[$0] }, errors)
  }

  /// Returns the first master whose dashboard responds.
  package func dashboard() async throws(ForgeError) -> (master: NodeName, requiresLogin: Bool) {
    let port = Endpoint.Service.dashboard.port
    var seen: [String] = []
    var errors: [ForgeError] = []
    for master in relay.masters where !Task.isCancelled {
      do throws(ForgeError) {
        // If the cluster requires a login, Admin Router refuses the second request with 401.
        let results = try await ask([(port, "/"), (port, "/capabilities")], on: master)
        if results[0].isAvailable { return (master.name, results[1].http == 401) }
        seen.append("\(master.name): \(results[0].observation)")
      } catch {
        errors.append(error)
        seen.append("\(master.name): \(error.summary)")
      }
    }
    // A login that fails everywhere has its own remedies, such as another state directory.
    if errors.count == seen.count, let error = errors.first { throw error }
    throw ForgeError(
      .unreachable, "no dashboard responds", observed: seen.joined(separator: "\n"),
      next: [.run("status", to: "see what is unhealthy")])
  }

  private func ask(_ pages: [Page], on master: NodeSpec) async throws(ForgeError) -> [HTTPResult] {
    let connection = try await relay.logIn(master)
    let results = await Self.each(pages) { (page) async throws(ForgeError) in
      try await ask(page, on: master, over: connection)
    }
    await connection.close()
    return try results.map { (result) throws(ForgeError) in try result.get() }
  }

  private func ask(
    _ page: Page, on master: NodeSpec, over connection: any NodeConnection
  ) async throws(ForgeError) -> HTTPResult {
    let host = "\(master.address):\(page.port)"
    let request = HTTPHead("GET \(page.path) HTTP/1.1", ["Host: \(host)", "Connection: close"])
    let response = Locked((bytes: [UInt8](), status: Int?.none))
    let (head, headArrived) = AsyncStream<Never>.makeStream()
    let client = MasterRelay.Client(
      opening: request.bytes,
      read: {
        for await _ in head {}
        return []
      },
      write: { bytes in
        response.withLock {
          guard $0.status == nil, $0.bytes.count < HTTPHead.sizeLimit else { return }
          $0.bytes += bytes
          $0.status = HTTPHead(takingFrom: &$0.bytes)?.status
          if $0.status != nil { headArrived.finish() }
        }
      })
    let deadline = relay.clock.now.advanced(by: relay.timeout)
    let silent = MasterRelay.silent(master, relay.timeout)
    let isConnected = try await withDeadline(deadline, on: relay.clock, expired: { silent }) {
      () async throws(ForgeError) in
      try await relay.connect(
        client, to: page.port, of: master, over: connection, within: relay.timeout)
    }
    let url = "http://\(host)\(page.path)"
    if let http = response.withLock(\.status) { return HTTPResult(http: http, url: url) }
    let status = relay.clock.now < deadline ? Status.noResponse : Status.timedOut
    return HTTPResult(status: isConnected ? status : Status.refused, http: 0, url: url)
  }

  /// Runs `body` for all items at once. The results keep the items' order.
  private static func each<Item: Sendable, Value: Sendable>(
    _ items: [Item], _ body: @escaping @Sendable (Item) async throws(ForgeError) -> Value
  ) async -> [Result<Value, ForgeError>] {
    await withTaskGroup(of: (Int, Result<Value, ForgeError>).self) { group in
      for (index, item) in items.enumerated() {
        group.addTask {
          do throws(ForgeError) {
            return (index, .success(try await body(item)))
          } catch {
            return (index, .failure(error))
          }
        }
      }
      var results: [(Int, Result<Value, ForgeError>)] = []
      for await result in group { results.append(result) }
      return results.sorted { $0.0 < $1.0 }.map(\.1)
    }
  }
}

extension HTTPResult {
  package var isAvailable: Bool {
    status == 0 && ((200..<400).contains(http) || [401, 403].contains(http))
  }
}
