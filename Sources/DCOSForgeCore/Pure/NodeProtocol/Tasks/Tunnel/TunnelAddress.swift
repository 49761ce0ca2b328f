package import ForgeDCOS
import ForgeModel

/// Where a tunnel listens on the workstation, and which requests belong there.
package struct TunnelAddress: Hashable, Sendable {
  /// The default ports, which lie below those that Linux gives to clients.
  private static let ports: Range<UInt16> = 20000..<30000

  package let port: UInt16
  /// What tells this tunnel from that of another user or cluster on the same port.
  package let name: String

  /// Derives the default port from `identity`. The dcos CLI stores the address, so the result must
  /// not change between releases.
  package init(of identity: String, port: UInt16? = nil) {
    let digest = SHA256Sum(hashing: Array(identity.utf8)).description
    let number = Int(digest.prefix(7), radix: 16) ?? 0
    self.port = port ?? Self.ports.lowerBound + UInt16(number % Self.ports.count)
    name = "dcosforge-tunnel-\(digest.prefix(32))"
  }

  package var url: String { "http://127.0.0.1:\(port)" }

  package func url(of service: Endpoint.Service) -> String { url + service.routerPath }

  /// Returns why a request is not passed on. The user's own browser connects for any page that it
  /// shows, and Admin Router without a login does what it is asked.
  package func refusal(of request: HTTPHead) -> String? {
    // A page whose own name resolves to 127.0.0.1 (DNS rebinding) sends that name.
    guard let host = request["Host"], ["127.0.0.1:\(port)", "localhost:\(port)"].contains(host)
    else { return "the tunnel answers only to \(url)/" }
    let origin = "http://\(host)"
    let isOwn =
      [nil, origin].contains(request["Origin"])
      && [nil, "same-origin", "none"].contains(request["Sec-Fetch-Site"])
      && request["Referer"]?.hasPrefix(origin + "/") != false
    // A link may lead only to the dashboard, because Exhibitor stops ZooKeeper on a GET.
    let isLink =
      request.method == "GET" && request.target == "/"
      && [nil, "document"].contains(request["Sec-Fetch-Dest"])
    return isOwn || isLink
      ? nil : "the tunnel refuses requests from other sites; enter the address yourself"
  }

  /// Returns where a redirect must lead. Admin Router assumes port 80: before DC/OS 1.13 it names
  /// the host without a port, and it adds `/service/NAME` to a service's own redirect only if that
  /// has no port (`proxy_redirect` in includes/server/master.conf).
  func location(_ location: String, after request: HTTPHead) -> String {
    guard let host = request["Host"] else { return location }
    let origin = "http://\(host)"
    let portless = "http://\(host.prefix { $0 != ":" })"
    if location.hasPrefix(portless + "/") { return origin + location.dropFirst(portless.count) }
    let path = location.dropFirst(origin.count)
    guard location.hasPrefix(origin + "/"), !path.hasPrefix("/service/") else { return location }
    let parts = request.target.prefix { $0 != "?" }.split(separator: "/")
    if parts.first == "marathon" { return "\(origin)/service/marathon\(path)" }
    guard parts.first == "service", parts.count > 1 else { return location }
    return "\(origin)/service/\(parts[1])\(path)"
  }
}
