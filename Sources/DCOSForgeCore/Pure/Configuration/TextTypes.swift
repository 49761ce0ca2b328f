package import ForgeModel
import FoundationEssentials

// The kinds of scalar whose value is the text itself.
extension ScalarType where Value == String {
  private static func text(
    _ name: String, pattern: String, where isGood: @escaping @Sendable (String) -> Bool
  ) -> ScalarType {
    ScalarType(name, pattern: pattern, write: { $0 }, read: { isGood($0) ? $0 : nil })
  }

  /// A text of certain ASCII characters.
  private static func word(
    _ name: String, first: String, rest: String, length: ClosedRange<Int>
  ) -> ScalarType {
    text(name, pattern: "^[\(first)][\(rest)]{\(length.lowerBound - 1),\(length.upperBound - 1)}$")
    {
      length.contains($0.utf8.count) && $0.utf8.first.map { within($0, first) } == true
        && $0.utf8.allSatisfy { within($0, rest) }
    }
  }

  /// Whether a byte is in a set written as in a regular expression: `a-z0-9_`.
  private static func within(_ byte: UInt8, _ set: String) -> Bool {
    let bytes = Array(set.utf8)
    var index = 0
    while index < bytes.count {
      if index + 2 < bytes.count, bytes[index + 1] == UInt8(ascii: "-") {
        if (bytes[index]...bytes[index + 2]).contains(byte) { return true }
        index += 3
      } else {
        if bytes[index] == byte { return true }
        index += 1
      }
    }
    return false
  }

  static var clusterName: ScalarType {
    text(
      "1 to 63 lower-case letters, digits, hyphens or underscores, "
        + "with a letter or digit at each end",
      pattern: "^[a-z0-9]([a-z0-9_-]{0,61}[a-z0-9])?$"
    ) { name in
      // An underscore may stand where a hyphen may.
      NodeName(String(name.map { $0 == "_" ? "-" : $0 })) != nil
    }
  }

  /// libvirt's name of a network, or a host bridge.
  static var networkName: ScalarType {
    word(
      "a name of letters, digits, dots, hyphens and underscores",
      first: "A-Za-z0-9_", rest: "A-Za-z0-9_.-", length: 1...63)
  }

  /// What the file calls a hypervisor.
  static var hypervisorName: ScalarType {
    word(
      "1 to 32 lower-case letters, digits and hyphens", first: "a-z0-9", rest: "a-z0-9-",
      length: 1...32)
  }

  /// A DNS domain, short enough for a name of 63 characters before it (RFC 1035: 253 in all).
  static var domainName: ScalarType {
    let label = "[a-z0-9]([a-z0-9-]*[a-z0-9])?"
    return text(
      "a DNS domain in lower case such as dc1.example.com", pattern: "^\(label)(\\.\(label))*$"
    ) {
      $0.utf8.count <= 189
        && $0.split(separator: ".", omittingEmptySubsequences: false)
          .allSatisfy { NodeName($0) != nil }
    }
  }

  /// An account that cloud-init can create with useradd.
  static var account: ScalarType {
    word("a user name", first: "A-Za-z_", rest: "A-Za-z0-9_.-", length: 1...32).explained { _ in
      "at most 32 letters, digits, dots, hyphens and underscores, starting with a letter or "
        + "an underscore"
    }
  }

  /// An account that exists already, perhaps in a directory service.
  static var login: ScalarType {
    text("a user name", pattern: "^[^- ]", where: OperatorLogin.isUser).explained { _ in
      #"a name such as centos, jo@corp.example or CORP\jo, without quotes or shell operators"#
    }
  }

  static var clusterID: ScalarType {
    word("a cluster ID", first: "A-Za-z0-9", rest: "A-Za-z0-9-", length: 1...64)
  }

  /// A host as `ssh` takes it; it cannot be mistaken for an option.
  static var sshDestination: ScalarType {
    text(
      "a host name, an address or an ssh_config alias", pattern: "^[^- ][^ ]*$",
      where: OperatorLogin.isDestination
    ).explained { _ in "write it as for ssh, such as jo@bastion or ssh://jo@bastion:2222" }
  }

  /// The id of a yum repository.
  static var repositoryID: ScalarType {
    word(
      "a name of letters, digits and ._:+-",
      first: "A-Za-z0-9_", rest: "A-Za-z0-9._:+-", length: 1...200)
  }

  /// The name of an RPM package.
  static var packageName: ScalarType {
    word(
      "a name of letters, digits and ._+-",
      first: "A-Za-z0-9", rest: "A-Za-z0-9._+-", length: 1...100)
  }

  /// The version of an RPM package, with or without epoch and release.
  static var packageVersion: ScalarType {
    word("a version such as 18.09.9", first: "0-9", rest: "A-Za-z0-9._+~:-", length: 1...100)
  }

  /// An attribute of a Mesos agent: a name, a colon, and a text, a number or ranges.
  ///
  /// Source: `Attributes::parse` in Mesos. Nodes keep it in single quotes in an environment file.
  static var mesosAttribute: ScalarType {
    let name = "A-Za-z0-9_./-"
    let value = "A-Za-z0-9_./:,+=@-"
    // DC/OS knows its public agents by public_ip.
    return text(
      "NAME:VALUE, such as rack:r1 (public_ip is reserved)",
      pattern: #"^(?!public_ip:)[\#(name)]+:([\#(value)]+|\[[0-9, -]+\])$"#
    ) {
      let parts = $0.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
      guard parts.count == 2, parts[0] != "public_ip", !parts.contains(""), $0.utf8.count <= 512,
        parts[0].utf8.allSatisfy({ within($0, name) })
      else { return false }
      return parts[1].utf8.allSatisfy { within($0, value) }
        || parts[1].wholeMatch(of: /\[[0-9]+-[0-9]+(?:, ?[0-9]+-[0-9]+)*\]/) != nil
    }.explained {
      $0.contains(";") ? "split it at the semicolons: one list item per attribute" : ""
    }
  }

  /// Where a data disk may be mounted: not over what the guest needs before it mounts the disk.
  static var mountPoint: ScalarType {
    let trees = [
      "/bin", "/boot", "/dev", "/etc", "/lib", "/lib64", "/proc", "/root", "/run", "/sbin", "/sys",
      "/usr", "/var/run", "/var/lib/cloud", "/var/lib/dcosforge",
    ]
    @Sendable func isReserved(_ path: String) -> Bool {
      ["/", "/home", "/var", "/var/lib"].contains(path)
        || trees.contains { (path + "/").hasPrefix($0 + "/") }
    }
    // DC/OS would not offer it (make_disk_resources.py).
    @Sendable func isMisspeltVolume(_ path: String) -> Bool {
      path.hasPrefix("/dcos/volume") && path.wholeMatch(of: #//dcos/volume[0-9]+/#) == nil
    }
    @Sendable func isUsable(_ path: String) -> Bool {
      let parts = path.split(separator: "/", omittingEmptySubsequences: false)
      let name = word("", first: "A-Za-z0-9_", rest: "A-Za-z0-9_.-", length: 1...60)
      return path.hasPrefix("/") && path.utf8.count <= 120 && !isReserved(path)
        && !isMisspeltVolume(path)
        && parts.dropFirst().allSatisfy { name.accepts($0) }
    }
    return ScalarType("a mount point such as /var/lib/mesos", pattern: "^/[A-Za-z0-9_./-]+$") {
      isUsable($0.normalizedPath) ? $0.normalizedPath : nil
    }.explained {
      isReserved($0.normalizedPath)
        ? "the operating system needs this directory on the system disk"
        : isMisspeltVolume($0.normalizedPath)
          ? "a Mesos MOUNT disk is /dcos/volume0, /dcos/volume1 and so on"
          : "an absolute path of at most 120 letters, digits and _.-/"
    }
  }

  /// A reference to a container image, in the grammar of Docker's reference package.
  static var containerImage: ScalarType {
    let registry = #"([A-Za-z0-9][A-Za-z0-9.-]*|\[[0-9A-Fa-f:]+\])(:[0-9]+)?"#
    let part = "[a-z0-9]+(([._]|__|-+)[a-z0-9]+)*"
    let tag = ":[A-Za-z0-9_][A-Za-z0-9_.-]*"
    let digest = "@[a-z0-9]+:[0-9A-Fa-f]{32,}"
    let pattern = "^(\(registry)/)?\(part)(/\(part))*(\(tag))?(\(digest))?$"
    return text("a container image such as nginx:1.25", pattern: pattern) {
      $0.utf8.count <= 512 && $0.allSatisfy(\.isASCII)
        && (try? Regex(pattern).wholeMatch(in: $0)) != nil
    }.explained { _ in
      "Docker takes [REGISTRY[:PORT]/]NAME[:TAG][@DIGEST], with NAME in lower case and no scheme"
    }
  }

  /// Any text on one line.
  static var line: ScalarType { text("a string", pattern: "^.+$") { !$0.isEmpty } }

  /// The URI of a libvirt connection.
  static var libvirtURI: ScalarType {
    text("a libvirt URI such as qemu:///system", pattern: "^[a-z][a-z0-9+.-]*://") { uri in
      guard let end = uri.firstRange(of: "://") else { return false }
      return !uri.contains(" ")
        && word("", first: "a-z", rest: "a-z0-9+.-", length: 1...40).accepts(uri[..<end.lowerBound])
    }
  }

  /// An absolute path on the hypervisor's host.
  static var hostPath: ScalarType {
    text("an absolute path on the hypervisor host", pattern: "^(/|~/)") { $0.hasPrefix("/") }
      .asPath
  }

  /// A path on this machine; a relative one begins at the cluster file's folder.
  static var path: ScalarType { text("a path", pattern: "^([^~]|~/)") { isPath($0) }.asPath }

  /// A path on this machine or a URL.
  static var pathOrURL: ScalarType {
    text("a path or a URL: http, https, file:///PATH", pattern: "^([^~]|~/)") { text in
      text.contains("://") ? isURL(text, schemes: ["http", "https", "file"]) : isPath(text)
    }.asPath
  }

  private var asPath: ScalarType {
    var type = explained { text in
      text.hasPrefix("~") ? "only ~/ is expanded, and HOME must be set" : Self.urlHint(text)
    }
    type.isPath = true
    return type
  }

  private static let encodingHint =
    "percent-encode user and password, such as %23 for #, %25 for % and %40 for @"

  private static func urlHint(_ text: String) -> String {
    guard text.contains("://"), !text.hasPrefix("file:") else { return "" }
    let fault = URLAuthority(of: text).fault
    // A password's / ? or # ends the authority early, so that the user reads as the host.
    let isCut = fault != nil && text.contains("@") && !authority(of: text).contains("@")
    return isCut || hasRawPassword(text) ? encodingHint : fault ?? ""
  }

  private static func authority(of url: String) -> Substring {
    url[(url.firstRange(of: "://")?.upperBound ?? url.startIndex)...].prefix { !"/?#".contains($0) }
  }

  /// Whether curl would split a URL at an `@` or a `#` of its user or password.
  private static func hasRawPassword(_ url: String) -> Bool {
    let authority = authority(of: url)
    let rest = url[authority.endIndex...]
    return authority.count { $0 == "@" } > 1 || rest.hasPrefix("#") && rest.contains("@")
  }

  /// An `http` or `https` URL.
  static var httpURL: ScalarType {
    text("an http or https URL", pattern: "^https?://.") { url in
      isURL(url, schemes: ["http", "https"]) && !url.contains { "\"\\".contains($0) }
    }.explained { url in url.contains("@") ? encodingHint : urlHint(url) }
  }

  /// A proxy that both curl and Docker can use; like them, it takes `HOST:PORT` for HTTP.
  static var proxyURL: ScalarType {
    ScalarType(
      "an http, https or socks5 URL", pattern: "://.|:[0-9]+/?$", write: { $0 },
      read: { text in
        guard text.contains("://") || URLAuthority(of: text).port?.isEmpty == false else {
          return nil
        }
        let start = text.firstRange(of: "://")?.upperBound
        let url = start.map { text[..<$0].lowercased() + text[$0...] } ?? "http://" + text
        let isGood =
          isURL(url, schemes: ["http", "https", "socks5"]) && hasEncodedUser(url)
          && !url.contains { "\"\\".contains($0) }
        return isGood ? url : nil
      }
    ).explained { hasEncodedUser($0) ? urlHint($0) : encodingHint }
  }

  /// Whether all before the last `@` is a userinfo of RFC 3986, as Docker (Go's net/url) demands.
  private static func hasEncodedUser(_ url: String) -> Bool {
    let parts = url[authority(of: url).startIndex...]
    guard let end = parts.lastIndex(of: "@") else { return true }
    return parts[..<end].replacing(/%[0-9A-Fa-f]{2}/, with: "").utf8
      .allSatisfy { within($0, "A-Za-z0-9._~!$&'()*+,;=:-") }
  }

  /// An entry of `no_proxy`, or several with commas, as in the environment variable.
  static var proxyException: ScalarType {
    ScalarType(
      "a host, a .domain, an address or a CIDR", pattern: "^[^-, ]", write: { $0 },
      read: { text in
        // curl knows no wildcard, and Docker takes *.domain as .domain.
        let entries = text.replacing(", ", with: ",").split(separator: ",").map {
          $0.dropFirst($0.hasPrefix("*.") ? 1 : 0)
        }
        let entry = word("", first: "A-Za-z0-9_.:[", rest: "][A-Za-z0-9_.:/-", length: 1...253)
        return !entries.isEmpty && entries.allSatisfy { $0 == "*" || entry.accepts($0) }
          ? entries.joined(separator: ",") : nil
      }
    ).explained {
      $0.contains("*") ? "for a range of addresses, use a CIDR such as 10.0.0.0/8" : ""
    }
  }

  /// What yum accepts as the place of a repository or key: URLs with its variables, and spaces
  /// between them.
  static var repositoryURL: ScalarType {
    text("an http, https, ftp or file URL", pattern: "^(https?|ftp|file)://.") { text in
      // Other names in upper case are a shell's variables, which nothing would expand.
      let urls = text.replacing(/\$\{?(?:[a-z][a-z0-9_]*|YUM[0-9])\}?/, with: "x")
        // The curl of el7 splits at the last @, so that a login may be an e-mail address.
        .replacing(/@(?=[^\/ ]*@)/, with: "%40").split(separator: " ")
      return !urls.isEmpty
        && urls.allSatisfy { isURL(String($0), schemes: ["http", "https", "ftp", "file"]) }
    }.explained(by: urlHint)
  }

  /// The line of an Ed25519 host key's `.pub` file.
  static var hostKey: ScalarType {
    text("a public host key such as ssh-ed25519 AAAA…", pattern: "^ssh-ed25519 [A-Za-z0-9+/]+=*") {
      HostKey.publicKey(inLine: $0) != nil
    }
  }

  /// A line of an authorized_keys file.
  static var authorizedKey: ScalarType {
    text("a public key in authorized_keys format", pattern: "(ssh|ecdsa|sk)-[^ ]+ [A-Za-z0-9+/]+=*")
    {
      let fields = $0.split(separator: " ")
      return zip(fields, fields.dropFirst()).contains { type, blob in
        KeyBlob(String(blob))?.type == String(type)
      }
    }.explained(by: keyHint)
  }

  private static func keyHint(_ text: String) -> String {
    if text.contains("PRIVATE KEY") {
      return "this is a private key; use the contents of its .pub file"
    }
    if text.contains("-cert-v01@") {
      return "this is a certificate; list its CA's key with the option cert-authority"
    }
    if let blob = text.split(separator: " ").compactMap({ KeyBlob(String($0)) }).first,
      blob.isReadable
    {
      return "the word before the key must be its type, \(blob.type)"
    }
    return "OpenSSH cannot read it: copy the whole line of the .pub file, without wrapping it"
  }

  private static func isPath(_ text: String) -> Bool { !text.isEmpty && !text.hasPrefix("~") }

  private static func isURL(_ text: String, schemes: [String]) -> Bool {
    guard !text.contains(" "), let url = URL(string: text), let scheme = url.scheme,
      schemes.contains(scheme)
    else { return false }
    guard scheme == "file" else {
      return URLAuthority(of: text).fault == nil && !hasRawPassword(text)
    }
    return url.path.hasPrefix("/") && ["", "localhost"].contains(url.host ?? "")
  }

  private func accepts(_ text: some StringProtocol) -> Bool { (try? read(String(text))) != nil }
}

extension OperatorLogin {
  /// Whether `ssh -l` takes a name, and no shell would act on it.
  ///
  /// Source: `valid_ruser` in OpenSSH's ssh.c. A machine account ends in `$`.
  package static func isUser(_ text: String) -> Bool {
    let name = text.hasSuffix("$") ? text.dropLast() : text[...]
    guard let first = name.first, let last = name.last, text.utf8.count <= 255 else { return false }
    return (first.isLetter || first.isNumber || first == "_") && !" \\".contains(last)
      && !name.contains(" -")
      && name.allSatisfy { $0.isLetter || $0.isNumber || #"_.@\+:#%=/ -"#.contains($0) }
  }

  /// Whether a text is `[ssh://][USER@]HOST[:PORT]`, or several with commas as for `ssh -J`.
  ///
  /// ssh decodes a jump host's URI and hands the parts to a shell without quotes.
  package static func isDestination(_ text: String) -> Bool {
    let hops = text.split(separator: ",", omittingEmptySubsequences: false)
    return text.utf8.count <= 1024
      && hops.allSatisfy { hop in
        let plain =
          hop.hasPrefix("ssh://")
          ? String(hop.dropFirst(6)).replacing(/%40|%5[Cc]/, with: "_") : String(hop)
        return !plain.isEmpty && !plain.hasPrefix("-") && !plain.contains("@-")
          && plain.allSatisfy {
            $0.isASCII && ($0.isLetter || $0.isNumber || #"_.:@+\[]-"#.contains($0))
          }
      }
  }
}
