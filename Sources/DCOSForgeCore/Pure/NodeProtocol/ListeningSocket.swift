package import ForgeDCOS

/// A socket that something listens on, as one line of `ss -lntup` shows it.
package struct ListeningSocket: Hashable, Sendable {
  /// The protocol.
  package var transport: RequiredPort.Transport
  /// The local address as printed, a zone or brackets included; `*` or `0.0.0.0` for all.
  package var address: String
  /// The local port.
  package var port: Int
  /// The program that holds it; empty when `ss` did not say.
  package var program: String

  package init(
    transport: RequiredPort.Transport, address: String, port: Int, program: String = ""
  ) {
    self.transport = transport
    self.address = address
    self.port = port
    self.program = program
  }

  /// Reads the whole output of `ss -lntup`, with or without its heading; other lines are passed
  /// over.
  package static func parse(_ output: String) -> [ListeningSocket] {
    ReportText.lines(output).compactMap { line in
      let words = line.split(separator: " ")
      guard words.count >= 5, let transport = RequiredPort.Transport(rawValue: String(words[0])),
        let colon = words[4].lastIndex(of: ":"),
        let port = NodeNumbers.Port.read(words[4][words[4].index(after: colon)...])
      else { return nil }
      // The holder looks like users:(("dnsmasq",pid=712,fd=4)).
      let quoted = line.split(separator: "\"", omittingEmptySubsequences: false)
      return ListeningSocket(
        transport: transport, address: String(words[4][..<colon]), port: port,
        program: quoted.count >= 3 ? String(quoted[1]) : "")
    }
  }
}
