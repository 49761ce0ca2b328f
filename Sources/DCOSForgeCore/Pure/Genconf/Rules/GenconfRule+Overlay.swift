import ForgeModel

/// The validation of `dcos_overlay_network`, whose value may be any JSON. DC/OS does not check its
/// types, so many malformed values crash the installer. DC/OS 2.1 rewrote the validation and
/// requires more fields.
extension GenconfRule {
  static let overlay = GenconfRule(
    "vtep_mac_oui, vtep_subnet, since 2.1 vtep_subnet6, and overlays with a name of at most 13 "
      + "characters and subnet or subnet6, all without host bits"
  ) { (value, setting) throws(GenconfError) in
    let version = setting.version
    let overlay = try json(value)
    guard try pythonContains("overlays", in: overlay) else {
      throw .rejected("overlays is missing")
    }
    guard let overlays = overlay["overlays"] else { throw .crash("the value is not a mapping") }
    guard let count = length(of: overlays) else { throw .crash("overlays is not a list") }
    guard count > 0 else { throw .rejected("overlays is empty") }
    if GenconfSpan.v2_1.contains(version) { try checkTunnels(of: overlay, version) }
    for item in elements(of: overlays) { try check(item, in: overlay, version) }
  }

  private static func check(_ item: PythonValue, in overlay: PythonValue, _ version: DCOSVersion)
    throws(GenconfError)
  {
    guard try pythonContains("name", in: item) else { throw .rejected("an overlay has no name") }
    guard let name = item["name"] else { throw .crash("an overlay is not a mapping") }
    guard let count = length(of: name) else {
      throw .crash("the name of an overlay is not a string")
    }
    guard count <= 13 else { throw .rejected("the name of an overlay exceeds 13 characters") }
    guard item["subnet"] != nil || item["subnet6"] != nil else {
      throw .rejected("an overlay has neither subnet nor subnet6")
    }
    if GenconfSpan.v2_1.contains(version) {
      if let subnet = item["subnet"] { try requireNetwork(subnet, isV6: false, version) }
      if let subnet = item["subnet6"] { try requireNetwork(subnet, isV6: true, version) }
    } else {
      try checkLegacyOverlay(item, in: overlay, version)
    }
    if GenconfSpan.backported9.contains(version), let enabled = item["enabled"],
      !enabled.isEqual(to: .bool(true)), !enabled.isEqual(to: .bool(false))
    {
      throw .rejected("an overlay's enabled field must be true or false")
    }
  }

  /// Validates the overlay network's tunnel endpoints (VTEP). DC/OS 2.1 and later require the IPv4
  /// and the IPv6 subnet, even if no overlay network uses them.
  private static func checkTunnels(of overlay: PythonValue, _ version: DCOSVersion)
    throws(GenconfError)
  {
    guard overlay["vtep_mac_oui"] != nil else { throw .rejected("vtep_mac_oui is missing") }
    for (key, isV6) in [("vtep_subnet", false), ("vtep_subnet6", true)] {
      guard let subnet = overlay[key] else { throw .rejected("\(key) is missing") }
      try requireNetwork(subnet, isV6: isV6, version)
    }
    try checkMTU(of: overlay)
  }

  private static func checkLegacyOverlay(
    _ item: PythonValue, in overlay: PythonValue, _ version: DCOSVersion
  ) throws(GenconfError) {
    guard overlay["vtep_mac_oui"] != nil else { throw .rejected("vtep_mac_oui is missing") }
    if GenconfSpan.v1_12.contains(version) { try checkMTU(of: overlay) }
    for (own, tunnel) in [("subnet", "vtep_subnet"), ("subnet6", "vtep_subnet6")] {
      guard let subnet = item[own] else { continue }
      guard let outer = overlay[tunnel] else { throw .rejected("\(tunnel) is missing") }
      try requireNetwork(outer, isV6: own == "subnet6", version)
      guard own == "subnet6", PythonNetwork(subnet) == nil else {
        try requireNetwork(subnet, isV6: false, version)
        continue
      }
      // DC/OS builds its error message from a top-level `subnet6` key, and crashes if that key is
      // missing.
      guard overlay["subnet6"] != nil else {
        throw .crash("subnet6 of an overlay is not a valid CIDR")
      }
      throw .rejected("subnet6 of an overlay is not a valid CIDR")
    }
  }

  private static func checkMTU(of overlay: PythonValue) throws(GenconfError) {
    switch overlay["vtep_mtu"] {
    case nil: return
    case .integer(let digits): try requireInteger(digits, 552, nil)
    case .string(let text): try requireInteger(text, 552, nil)
    case .bool: throw .rejected("vtep_mtu must be at least 552")
    case .float(let number):
      if number.isNaN { throw .rejected("vtep_mtu must be a whole number") }
      if number.isInfinite { throw .crash("vtep_mtu is infinite") }
      guard number.rounded(.towardZero) >= 552 else {
        throw .rejected("vtep_mtu must be at least 552")
      }
    default: throw .crash("vtep_mtu is not a number")
    }
  }

  /// Emulates Python's `in` operator.
  private static func pythonContains(_ text: String, in value: PythonValue) throws(GenconfError)
    -> Bool
  {
    switch value {
    case .dictionary: value[text] != nil
    case .list(let items): items.contains(.string(text))
    case .string(let whole): whole.contains(text)
    default: throw .crash("expected a mapping, found \(value.kindName)")
    }
  }

  /// Emulates Python's `len`, and returns nil where Python raises an exception.
  private static func length(of value: PythonValue) -> Int? {
    switch value {
    case .dictionary(let pairs): pairs.count
    case .list(let items): items.count
    case .string(let text): text.unicodeScalars.count
    default: nil
    }
  }

  private static func elements(of value: PythonValue) -> [PythonValue] {
    switch value {
    case .dictionary(let pairs): pairs.map(\.key)
    case .list(let items): items
    case .string(let text): text.unicodeScalars.map { .string(String($0)) }
    default: []
    }
  }
}
