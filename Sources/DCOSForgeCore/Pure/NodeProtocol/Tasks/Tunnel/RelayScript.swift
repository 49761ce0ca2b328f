package import ForgeModel

/// The command that connects its standard input and output to a port of its node. Unlike SSH's own
/// forwarding, it works with `AllowTcpForwarding no`.
package enum RelayScript {
  /// The byte that precedes the server's output.
  package static let greeting = UInt8(ascii: "+")
  package static let refusedStatus: Int32 = 7

  package static func task(to address: IPv4Address, port: Int) -> NodeTask {
    let text = String(
      decoding: PackageResources.sockets_sh + PackageResources.relay_sh, as: UTF8.self)
    return .shell("bash --norc -c \(text.shellQuoted) relay \(address) \(port)")
  }
}
