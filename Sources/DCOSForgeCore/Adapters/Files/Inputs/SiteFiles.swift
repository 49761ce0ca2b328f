import ForgeKeys
package import ForgeModel
import ForgeSupport
import FoundationEssentials
internal import SystemPackage

/// The CA certificates and scripts that the cluster file names.
package struct SiteFiles: Sendable {
  /// The contents of each usable file, by path.
  package private(set) var texts: [String: String] = [:]
  package private(set) var errors: [ForgeError] = []
  private var contentWarnings: [ForgeError] = []
  /// The latest expiry among each file's certificates, in Unix seconds.
  private var expiries: [(path: String, seconds: Int64)] = []

  /// The most bytes in a file.
  private static let sizeLimit = 1 << 20

  package init(_ site: SiteSpec) {
    for path in site.certificates {
      do { texts[path] = try certificates(at: path) } catch { errors.append(error) }
    }
    for file in site.scripts.map(\.file) {
      do { texts[file] = try script(at: file) } catch { errors.append(error) }
    }
  }

  /// Returns warnings about usable but probably wrong files. `now` is in Unix milliseconds.
  package func warnings(at now: Int64) -> [ForgeError] {
    contentWarnings
      + expiries.filter { $0.seconds < now / 1000 }.map {
        ForgeError(
          .configuration, "the CA certificate has expired", on: $0.path,
          next: [.external(.provideFile, "export the current one")])
      }
  }

  private mutating func script(at path: String) throws(ForgeError) -> String {
    let bytes = try Self.bytes(at: path, "the script")
    guard let text = Self.text(bytes), !text.contains("\0") else {
      throw ForgeError(
        .configuration, "the script is not UTF-8 text", on: path,
        next: [.external(.provideFile, "save it as UTF-8")])
    }
    if let hidden = Self.hiddenCharacter(in: text, where: \.isInvisibleOrSpace) {
      contentWarnings.append(
        ForgeError(
          .configuration, hidden, on: path,
          next: [.external(.provideFile, "remove it, unless it is intended")]))
    }
    return text
  }

  /// Returns only the file's PEM certificates, so that nothing else is sent to the nodes.
  private mutating func certificates(at path: String) throws(ForgeError) -> String {
    func fault(_ summary: String, _ cause: Cause) -> ForgeError {
      ForgeError(
        .configuration, summary, on: path, observed: cause.text,
        next: [.external(.provideFile, cause.advice)])
    }
    let begin = "-----BEGIN CERTIFICATE-----"
    let end = "-----END CERTIFICATE-----"
    let bytes = try Self.bytes(at: path, "the CA certificate")
    // Invalid UTF-8 is tolerated, because a comment may be in any encoding.
    let text = Self.text(bytes) ?? String(decoding: bytes, as: UTF8.self)
    let parts = text.split(separator: begin, omittingEmptySubsequences: false).dropFirst()
    guard !parts.isEmpty else {
      let cause = DERObject(bytes).map { Self.cause($0, form: " -inform der") }
      throw fault("the file contains no PEM certificate", cause ?? Self.cause(in: text))
    }
    var blocks: [String] = []
    var latest = Int64.min
    for (number, part) in zip(1..., parts) {
      let lines =
        part.firstRange(of: end).map { part[..<$0.lowerBound] }?
        .split(whereSeparator: \.isWhitespace) ?? []
      let object = Data(base64Encoded: lines.joined()).flatMap { DERObject(Array($0)) }
      guard case .certificate(let expiry, let isAltered)? = object else {
        throw object.map { fault("block \(number) is not a certificate", Self.cause($0, form: "")) }
          ?? fault("certificate \(number) is truncated or corrupt", Self.damage(in: text))
      }
      if isAltered {
        let cause = ("its self-signature does not verify", "export it again")
        contentWarnings.append(fault("certificate \(number) may be corrupt", cause))
      }
      latest = max(latest, expiry)
      blocks.append(([begin] + lines.map(String.init) + [end]).joined(separator: "\n"))
    }
    if text.matches(of: /END\s(?:[A-Z0-9]+\s)?(?:CERTIFICATE|PKCS7)-/).count > blocks.count {
      contentWarnings.append(fault("a certificate is skipped", Self.cause(in: text)))
    }
    expiries.append((path, latest))
    return blocks.joined(separator: "\n")
  }

  private typealias Cause = (text: String, advice: String)

  /// Describes an object that is not a PEM certificate. `form` is openssl's encoding option.
  private static func cause(_ object: DERObject, form: String) -> Cause {
    let (name, command) =
      switch object {
      case .certificate: ("DER", "x509\(form)")
      case .pkcs7: ("a PKCS #7 bundle", "pkcs7\(form) -print_certs")
      case .pkcs12: ("a PKCS #12 keystore", "pkcs12 -nokeys")
      }
    return ("it is \(name)", "convert it with `openssl \(command) -in FILE -out NEW`")
  }

  private static func cause(in text: String) -> Cause {
    if text.contains("BEGIN PKCS7") { return cause(.pkcs7, form: "") }
    if text.contains("BEGIN TRUSTED CERTIFICATE") {
      return (
        "it is labeled TRUSTED CERTIFICATE", "convert it with `openssl x509 -in FILE -out NEW`"
      )
    }
    let others = [
      ("PRIVATE KEY-", "a private key"), ("PUBLIC KEY-", "a public key"),
      ("CERTIFICATE REQUEST-", "a certificate signing request"), ("X509 CRL-", "a revocation list"),
      ("<html", "a web page"),
    ]
    guard !text.contains("CERTIFICATE-"),
      let other = others.first(where: { text.contains($0.0) })
    else {
      let missing = "a -----BEGIN CERTIFICATE----- line is missing"
      return (hiddenCharacter(in: text) { !$0.isASCII } ?? missing, "export it again as PEM")
    }
    return ("it is \(other.1)", "use the CA's certificate")
  }

  private static func damage(in text: String) -> Cause {
    let lost = "OpenSSL cannot read it; a line may be lost"
    return (hiddenCharacter(in: text) { !$0.isASCII } ?? lost, "export it again")
  }

  /// Describes the first invisible or ASCII-like character outside comments that `isWanted` picks.
  private static func hiddenCharacter(in text: String, where isWanted: (Unicode.Scalar) -> Bool)
    -> String?
  {
    for (number, line) in zip(1..., text.split(separator: "\n", omittingEmptySubsequences: false))
    where line.hasPrefix("#!") || !line.hasPrefix("#") {
      let names = line.unicodeScalars.filter(isWanted).compactMap(SavedText.name)
      if let name = names.first { return "line \(number) has \(name)" }
    }
    return nil
  }

  private static func text(_ bytes: [UInt8]) -> String? {
    let plain = bytes.trimmingPrefix(SavedText.byteOrderMark).replacing([0x0D, 0x0A], with: [0x0A])
    return String(validating: plain, as: UTF8.self)
  }

  private static func bytes(at path: String, _ what: String) throws(ForgeError) -> [UInt8] {
    let bytes: [UInt8]
    do {
      let file = try FileDescriptor.open(
        FilePath(path), .readOnly, options: [.closeOnExec, .nonBlocking])
      bytes = try file.closeAfter { try file.bytes(limit: sizeLimit + 1) }
      guard bytes.count <= sizeLimit else { throw Errno.fileTooLarge }
    } catch {
      throw ForgeError(
        .configuration, "\(what) cannot be read", on: path, observed: "\(error)",
        next: [
          .external(
            .provideFile,
            SimilarFiles.advice(for: path, else: "it must be a regular file of at most 1 MiB"))
        ])
    }
    if let encoding = SavedText.foreignEncoding(of: bytes) {
      throw ForgeError(
        .configuration, "\(what) is saved as \(encoding)", on: path,
        next: [.external(.provideFile, "save it as UTF-8")])
    }
    return bytes
  }
}
