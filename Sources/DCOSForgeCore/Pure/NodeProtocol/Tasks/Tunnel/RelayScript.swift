package import ForgeModel

/// The command that connects its standard input and output to a port of its node. Unlike SSH's own
/// forwarding, it works with `AllowTcpForwarding no`.
package enum RelayScript {
  /// The byte that precedes the server's output.
  package static let greeting = UInt8(ascii: "+")
  package static let refusedStatus: Int32 = 7

  package static func task(to address: IPv4Address, port: Int) -> ShellRequest {
    let text = NodeScript.file("sockets.sh") + NodeScript.file("relay.sh")
    return .shell("bash --norc -c \(text.shellQuoted) relay \(address) \(port)")
  }
}
