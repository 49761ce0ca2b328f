package import ForgeDCOS

/// A listening socket, parsed from one line of `ss -lntup`.
package struct ListeningSocket: Hashable, Sendable {
  package var transport: RequiredPort.Transport
  /// The local address as `ss` prints it, with any zone or brackets. `*` or `0.0.0.0` means all.
  package var address: String
  package var port: Int
  /// The owning program, or an empty string if `ss` did not report it.
  package var program = ""

  package static func parse(_ output: String) -> [ListeningSocket] {
    ReportText.lines(output).compactMap { line in
      let words = line.split(separator: " ")
      guard words.count >= 5, let transport = RequiredPort.Transport(rawValue: String(words[0])),
        let colon = words[4].lastIndex(of: ":"),
        let port = NodeNumbers.Port.read(words[4][words[4].index(after: colon)...])
      else { return nil }
      // The owning process is printed as users:(("dnsmasq",pid=712,fd=4)).
      let quoted = line.split(separator: "\"", omittingEmptySubsequences: false)
      return ListeningSocket(
        transport: transport, address: String(words[4][..<colon]), port: port,
        program: quoted.count >= 3 ? String(quoted[1]) : "")
    }
  }
}
