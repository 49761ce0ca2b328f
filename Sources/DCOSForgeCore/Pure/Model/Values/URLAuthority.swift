/// The host and port of a URL such as `scheme://user@host:port/path`, or of a bare host. It accepts
/// text that a URL parser would reject, so that an error message can say what is wrong.
package struct URLAuthority: Hashable, Sendable {
  /// A name, an IPv4 address, or an IPv6 address in brackets.
  package let host: String
  package let port: String?

  package init(of url: some StringProtocol) {
    let text = String(url)
    let rest = text.firstRange(of: "://").map { text[$0.upperBound...] } ?? text[...]
    let authority = rest.prefix { !"/?#".contains($0) }
    let place = authority.lastIndex(of: "@").map { authority[$0...].dropFirst() } ?? authority
    let end = place.hasPrefix("[") ? place.firstIndex(of: "]") : nil
    let colon = place[(end ?? place.startIndex)...].firstIndex(of: ":")
    host = String(place[..<(colon ?? place.endIndex)])
    port = colon.map { String(place[$0...].dropFirst()) }
  }

  package var fault: String? { hostFault ?? portFault }

  package var hostFault: String? {
    if host.isEmpty { return "the URL has no host" }
    if host.contains(where: { "<>{}$%".contains($0) }), !host.hasPrefix("[") {
      return "the host is a placeholder or an unexpanded variable"
    }
    if host.hasPrefix("[") {
      let isAddress =
        host.contains(":") && host.hasSuffix("]")
        && host.dropFirst().dropLast().prefix { $0 != "%" }
          .allSatisfy { $0.isHexDigit || ":.".contains($0) }
      return isAddress ? nil : "the host is not a valid IPv6 address"
    }
    if host.allSatisfy({ $0.isNumber || $0 == "." }), host.count(where: { $0 == "." }) == 3 {
      return IPv4Address(host) == nil ? "the host is not a valid IPv4 address" : nil
    }
    let isName = host.allSatisfy { $0.isLetter || $0.isNumber || "._-".contains($0) }
    return isName && !host.contains("..") ? nil : "the host is not a valid host name"
  }

  package var portFault: String? {
    guard let port, !port.isEmpty else { return nil }
    return Int(port).map((1...65535).contains) == true
      ? nil : "the port is not a number from 1 to 65535"
  }
}
