package import ForgeModel
import ForgeKeys
import ForgeSupport
internal import SystemPackage

/// Reads the certificates and scripts that the cluster file names.
package struct SiteFiles: Sendable {
  /// The texts, by path.
  package private(set) var texts: [String: String] = [:]
  /// One error of category `configuration` for each file that cannot be used.
  package private(set) var errors: [ForgeError] = []

  /// The largest file, in bytes.
  private static let sizeLimit = 1 << 20

  package init(_ site: SiteSpec) {
    for path in site.certificates {
      do { texts[path] = try Self.certificates(at: path) } catch { errors.append(error) }
    }
    for script in site.scripts {
      do { texts[script.file] = try Self.script(at: script.file) } catch { errors.append(error) }
    }
  }

  private static func script(at path: String) throws(ForgeError) -> String {
    guard let text = try text(at: path, "the script"), !text.contains("\0") else {
      throw ForgeError(
        .configuration, "the script is not UTF-8 text", on: path, advice: "save it as UTF-8")
    }
    return text
  }

  /// Only the certificates go to nodes, whatever else the file holds.
  private static func certificates(at path: String) throws(ForgeError) -> String {
    let (begin, end) = ("-----BEGIN CERTIFICATE-----", "-----END CERTIFICATE-----")
    let parts = try text(at: path, "the CA certificate")?
      .split(separator: begin, omittingEmptySubsequences: false).dropFirst()
    guard let parts, !parts.isEmpty else {
      throw ForgeError(
        .configuration, "the file contains no PEM certificate", on: path,
        advice: "convert DER with `openssl x509 -inform der -in FILE -out NEW`")
    }
    var blocks: [String] = []
    for part in parts {
      let lines = part.firstRange(of: end).map { part[..<$0.lowerBound] }?
        .split(whereSeparator: \.isWhitespace)
      guard let lines, !lines.isEmpty,
        lines.joined().allSatisfy({
          $0.isASCII && ($0.isLetter || $0.isNumber || "+/=".contains($0))
        })
      else {
        throw ForgeError(
          .configuration, "certificate \(blocks.count + 1) is truncated or corrupt", on: path,
          advice: "export it again")
      }
      blocks.append(([begin] + lines.map(String.init) + [end]).joined(separator: "\n"))
    }
    return blocks.joined(separator: "\n")
  }

  /// The text without byte order mark and carriage returns; nil when it is not UTF-8.
  private static func text(at path: String, _ what: String) throws(ForgeError) -> String? {
    let bytes: [UInt8]
    do {
      let file = try FileDescriptor.open(
        FilePath(path), .readOnly, options: [.closeOnExec, .nonBlocking])
      bytes = try file.closeAfter { try file.bytes(limit: sizeLimit + 1) }
      guard bytes.count <= sizeLimit else { throw Errno.fileTooLarge }
    } catch {
      throw ForgeError(
        .configuration, "\(what) cannot be read", on: path, observed: "\(error)",
        advice: NearFile.advice(for: path, else: "it must be a regular file of at most 1 MiB"))
    }
    if let encoding = SavedText.foreignEncoding(of: bytes) {
      throw ForgeError(
        .configuration, "\(what) is saved as \(encoding)", on: path, advice: "save it as UTF-8")
    }
    let plain = bytes.trimmingPrefix(SavedText.byteOrderMark).replacing([0x0D, 0x0A], with: [0x0A])
    return String(validating: plain, as: UTF8.self)
  }
}
