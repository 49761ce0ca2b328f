/// Admin Router's response on its way through the tunnel, which changes only its head.
package struct TunnelResponse: Sendable {
  private let request: HTTPHead
  private let address: TunnelAddress
  /// The start of a head, or nil once the last head has passed.
  private var pending: [UInt8]? = []

  package init(to request: HTTPHead, at address: TunnelAddress) {
    self.request = request
    self.address = address
  }

  /// Returns what the client gets for the next bytes, or nil if the head is too long.
  package mutating func pass(_ bytes: [UInt8]) -> [UInt8]? {
    guard var rest = pending.map({ $0 + bytes }) else { return bytes }
    var passed: [UInt8] = []
    while var head = HTTPHead(takingFrom: &rest) {
      // Another head follows one such as 100 Continue, but not 101 Switching Protocols.
      if let status = head.status, (100..<200).contains(status), status != 101 {
        passed += head.bytes
        continue
      }
      if head.status != 101 { head["Connection"] = "close" }
      head["Location"] = head["Location"].map { address.location($0, after: request) }
      pending = nil
      return passed + head.bytes + rest
    }
    pending = rest
    return rest.count < HTTPHead.sizeLimit ? passed : nil
  }
}
