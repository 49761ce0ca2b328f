import ForgeSupport

/// A search for mistakes that make sshd reject or misread an entry of `ssh.authorized_keys`. It
/// follows auth2-pubkey.c, auth-options.c, addrmatch.c and sshkey.h of OpenSSH 7.4 and later.
package struct KeyEntryReview {
  /// A problem with an entry. The message completes a sentence that begins with its key path.
  package typealias Fault = (id: String, message: String, hint: String)

  /// The nodes' published image, or nil for a custom one, which may have the latest OpenSSH.
  private let image: CloudImage?

  package init(image: CloudImage?) { self.image = image }

  private static let switches = [
    "port-forwarding", "agent-forwarding", "x11-forwarding", "pty", "user-rc", "touch-required",
    "verify-required",
  ]
  private static let negations: [String] = switches.map { "no-" + $0 }
  private static let flags: [String] = ["restrict", "cert-authority"] + switches + negations
  private static let valued = [
    "command", "environment", "expiry-time", "from", "permitlisten", "permitopen", "principals",
    "tunnel",
  ]
  /// The first version that supports each option that OpenSSH 7.4 lacks.
  private static let since: [String: (Int, Int)] = [
    "expiry-time": (7, 7), "permitlisten": (7, 8), "touch-required": (8, 2),
    "verify-required": (8, 4),
  ]
  /// `SSH_MAX_PUBKEY_BYTES` minus the line break and the terminating NUL.
  private static let lineLimit = 16382

  package func fault(in line: String) -> Fault? {
    guard line.utf8.count <= Self.lineLimit else {
      return syntax("is longer than the 16 KiB that OpenSSH 7.4 reads", "list one key per entry")
    }
    guard let key = AuthorizedKey(line) else {
      return syntax("is a comment, which sshd skips", "remove the # or the entry")
    }
    let words = key.comment.split(separator: " ")
    if words.contains(where: { $0.hasPrefix("AAAA") && $0.count > 40 }) {
      return syntax(
        "has a second key, which sshd reads as a comment",
        "start each key with its own dash, at the same indentation")
    }
    guard let options = key.options else {
      return syntax(
        "has text before \(key.type.excerpt) that is not a list of options, so sshd skips the key",
        "remove it, or join the options with commas and no spaces, and close every quote")
    }
    let restrictions: [String] = Self.negations.map { $0 + "," } + Self.valued.map { $0 + "=\"" }
    if words.contains(where: { word in
      restrictions.contains { "\(word.lowercased()),".hasPrefix($0) }
    }) {
      return syntax("has options after the key, which sshd reads as a comment", "put them first")
    }
    return fault(ofKey: key) ?? fault(ofOptions: options)
  }

  private func syntax(_ message: String, _ hint: String) -> Fault { ("key-syntax", message, hint) }

  private func requires(_ first: (Int, Int), for what: String, _ hint: String) -> Fault? {
    guard let image else { return nil }
    let own: (Int, Int) =
      switch image {
      case .centOS7: (7, 4)
      case .rocky8: (8, 0)
      }
    guard own < first else { return nil }
    let has = "\(image.rawValue) has \(own.0).\(own.1), which rejects the key"
    return ("key-unsupported", "needs OpenSSH \(first.0).\(first.1) for \(what); \(has)", hint)
  }

  private func fault(ofKey key: AuthorizedKey) -> Fault? {
    let id = "key-unsupported"
    let hint = "use a key from `ssh-keygen -t ed25519`"
    guard let blob = KeyBlob(key.blob), blob.isReadable else {
      return (id, "is a key that OpenSSH cannot read", hint)
    }
    // The all-zero key is a point of low order, so anyone can forge a signature for it.
    if key.blob.hasSuffix(String(repeating: "A", count: 43)), key.type == "ssh-ed25519" {
      return (id, "is the example key of all zeros, which is insecure", hint)
    }
    let least = image == .centOS7 ? 768 : 1024
    if let bits = blob.rsaBits, !(least...16384).contains(bits) {
      return (id, "is an RSA key of \(bits) bits; sshd takes \(least) to 16384", hint)
    }
    if key.type == "ssh-dss" {
      return (id, "is a DSA key, which OpenSSH disables by default since 7.0", hint)
    }
    return key.type.hasPrefix("sk-") ? requires((8, 2), for: "FIDO keys", hint) : nil
  }

  private func fault(ofOptions options: String) -> Fault? {
    var rest = options[...]
    var seen: Set<String> = []
    while !rest.isEmpty {
      let option = AuthorizedKey.field(of: rest, endedBy: ",")
      rest = rest[option.endIndex...].dropFirst()
      if option.isEmpty { continue }
      let written = option.prefix { $0 != "=" }
      let name = written.lowercased()
      if let found = fault(ofOption: name, option[written.endIndex...]) { return found }
      if !seen.insert(name).inserted, ["command", "from", "principals"].contains(name) {
        return syntax("repeats the option \(name); sshd does not merge the values", "keep one")
      }
    }
    guard seen.contains("principals"), !seen.contains("cert-authority") else { return nil }
    return syntax("has the option principals, which only a CA's key takes", "add cert-authority")
  }

  private func fault(ofOption name: String, _ assignment: Substring) -> Fault? {
    let known = Self.flags + Self.valued
    guard known.contains(name) else {
      return syntax(
        "has the unknown option \"\(name.excerpt)\", so sshd rejects the key",
        nearest(to: name, among: known).map { "did you mean \($0)?" }
          ?? "remove it: only the options of sshd(8) may precede the key type")
    }
    if let first = Self.since[String(name.trimmingPrefix("no-"))],
      let found = requires(first, for: "the option \(name)", "remove the option or the key")
    {
      return found
    }
    return Self.remedy(forOption: name, assignment).map {
      syntax("has a value for the option \(name) that sshd cannot use", $0)
    }
  }

  private static func remedy(forOption name: String, _ assignment: Substring) -> String? {
    guard valued.contains(name) else { return assignment.isEmpty ? nil : "it takes no value" }
    let parts = String(assignment).replacing("\\\"", with: "'")
      .split(separator: "\"", omittingEmptySubsequences: false)
    guard parts.count == 3, parts[0] == "=", parts[2].isEmpty else {
      return "write \(name)=\"VALUE\" with straight double quotes, and a comma between options"
    }
    let value = parts[1]
    switch name {
    case "from":
      return value.split(separator: ",", omittingEmptySubsequences: false).allSatisfy(isSource)
        ? nil : "list addresses or CIDRs without host bits or spaces; nodes look up no client names"
    case "permitopen", "permitlisten":
      let address = name == "permitlisten" && !value.contains(":") ? "*:\(value)" : "\(value)"
      let port = address.wholeMatch(of: #/(?:\[.+\]|[^:\/, ]+)[:\/](\*|[0-9]+)/#)?.1 ?? ""
      return port == "*" || (1...65535).contains(Int(port) ?? 0)
        ? nil : "write one HOST:PORT, and repeat the option for more"
    case "environment": return value.prefixMatch(of: /\w+=/) != nil ? nil : "write NAME=VALUE"
    case "tunnel": return value == "any" || UInt32(value) != nil ? nil : "write a device number"
    case "expiry-time":
      return value.wholeMatch(of: /[0-9]{8}(?:[0-9]{4}|[0-9]{6})?Z?/) != nil
        ? nil : "write YYYYMMDD[HHMM[SS]]"
    default: return nil
    }
  }

  /// Returns whether an item of `from="…"` is an address, a subnet or a wildcard for addresses.
  /// Host names never match, because the nodes' sshd has `UseDNS no`.
  private static func isSource(_ item: Substring) -> Bool {
    let pattern = item.trimmingPrefix("!")
    if pattern.contains(":") { return pattern.allSatisfy { $0.isHexDigit || ":./*?".contains($0) } }
    return IPv4Address(pattern) != nil || IPv4Network(pattern) != nil
      || pattern.wholeMatch(of: /[0-9.]*[*?][0-9.*?]*/) != nil
  }
}
