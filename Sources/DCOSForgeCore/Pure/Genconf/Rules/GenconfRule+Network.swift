import ForgeModel
import ForgeSupport

extension GenconfRule {
  /// Returns whether `inet_pton` accepts the text. A NUL character crashes DC/OS's installer.
  static func isV4(_ text: String) throws(GenconfError) -> Bool {
    guard !text.unicodeScalars.contains("\0") else {
      throw .crash("an address contains a NUL character")
    }
    return IPv4Address(text) != nil
  }

  static let v4Address = GenconfRule("an IPv4 address") { (value, _) throws(GenconfError) in
    guard try isV4(value) else {
      throw .rejected("must be an IPv4 address, but is \(value.excerpt)")
    }
  }

  static let v6Address = GenconfRule("an IPv6 address") { (value, _) throws(GenconfError) in
    guard !value.unicodeScalars.contains("\0") else {
      throw .crash("an address contains a NUL character")
    }
    guard PythonNetwork.isV6Address(value) else {
      throw .rejected("must be an IPv6 address, but is \(value.excerpt)")
    }
  }

  static let v4List = GenconfRule("a list of IPv4 addresses, without duplicates") {
    (value, _) throws(GenconfError) in
    let items = try texts(value)
    try rejectDuplicates(items)
    try requireIPv4Addresses(items)
  }

  static let endpoints = GenconfRule(
    "a list of IPv4 addresses, each with or without :port, without duplicates"
  ) { (value, _) throws(GenconfError) in try checkEndpoints(value) }

  /// The rule for `resolvers`. Since 2.2, DC/OS also rejects the addresses of dcos-net itself.
  static let resolvers = GenconfRule(
    "a list of IPv4 addresses, each with or without :port, without duplicates; since 2.2 not "
      + "198.51.100.1 to .3"
  ) { (value, setting) throws(GenconfError) in
    if GenconfSpan.v2_2.contains(setting.version) {
      let items = try texts(value)
      try rejectDuplicates(items)
      let own = items.first { item in
        let host = item.split(separator: ":", omittingEmptySubsequences: false).first ?? ""
        return ["198.51.100.1", "198.51.100.2", "198.51.100.3"].contains(host)
      }
      if let own { throw .rejected("\(own.excerpt) is an address of DC/OS's own DNS") }
    }
    try checkEndpoints(value)
  }

  private static func checkEndpoints(_ value: String) throws(GenconfError) {
    let items = try texts(value)
    try rejectDuplicates(items)
    var hosts: [String] = []
    for item in items { hosts.append(try host(of: item)) }
    try requireIPv4Addresses(hosts)
  }

  private static func host(of item: String) throws(GenconfError) -> String {
    let (host, port) = PythonText.lastPartition(item, at: ":")
    guard let host else { return item }
    try requireInteger(port, 1, 65535)
    return host
  }

  private static func rejectDuplicates(_ items: [String]) throws(GenconfError) {
    var seen: Set<[Unicode.Scalar]> = []
    for item in items where !seen.insert(Array(item.unicodeScalars)).inserted {
      throw .rejected("contains \(item.excerpt) twice")
    }
  }

  private static func requireIPv4Addresses(_ items: [String]) throws(GenconfError) {
    for item in items where item.unicodeScalars.contains("\0") {
      throw .crash("an address contains a NUL character")
    }
    for item in items where IPv4Address(item) == nil {
      throw .rejected("\(item.excerpt) is not an IPv4 address")
    }
  }

  static let forwardZones = GenconfRule(
    "a mapping from zones to lists of IPv4 addresses, each with or without :port"
  ) { (value, _) throws(GenconfError) in
    // DC/OS up to 1.10 took a list of pairs, `[[zone, [address]]]`, so the advice mentions that
    // form.
    let written = try json(value, as: "a mapping")
    guard case .dictionary(let zones) = written else {
      throw .rejected(
        "must be a mapping, but is \(written.kindName)",
        fix: "the list form is from DC/OS 1.10: write one `zone: [address]` line per zone")
    }
    for zone in zones {
      guard case .list(let items) = zone.value else { throw .rejected("each zone needs a list") }
      for item in items {
        guard case .string(let text) = item else { throw .rejected("addresses must be strings") }
        guard try isV4(try host(of: text)) else {
          throw .rejected("\(text.excerpt) is not an IPv4 address")
        }
      }
    }
  }

  /// The rule for an IPv4 network. Up to 2.0, DC/OS also accepts an IPv6 network.
  static let network = GenconfRule("an IPv4 network without host bits") {
    (value, setting) throws(GenconfError) in
    try requireNetwork(.string(value), isV6: false, setting.version)
  }

  static func requireNetwork(_ value: PythonValue, isV6: Bool, _ version: DCOSVersion)
    throws(GenconfError)
  {
    let shown = PythonJSON.dump(value) ?? value.typeName
    guard let network = PythonNetwork(value) else {
      throw .rejected("\(shown.excerpt) is not a valid CIDR, or has host bits set")
    }
    guard !GenconfSpan.v2_1.contains(version) || network.isV4 != isV6 else {
      throw .rejected("\(shown.excerpt) must be an IPv\(isV6 ? 6 : 4) network")
    }
  }
}
