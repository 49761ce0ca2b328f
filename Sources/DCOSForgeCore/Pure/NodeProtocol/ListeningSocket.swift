package import ForgeDCOS

/// A listening socket, parsed from one line of `ss -lntup`.
package struct ListeningSocket: Hashable, Sendable {
  package var transport: RequiredPort.Transport
  /// The local address is kept as `ss` prints it, including any zone or brackets. `*` or `0.0.0.0`
  /// means all addresses.
  package var address: String
  package var port: Int
  /// This names the program that owns the socket, and is empty if `ss` did not report it.
  package var program: String

  package init(
    transport: RequiredPort.Transport, address: String, port: Int, program: String = ""
  ) {
    self.transport = transport
    self.address = address
    self.port = port
    self.program = program
  }

  /// Parses the output of `ss -lntup`, skipping its header and any other line that is not a socket.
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
