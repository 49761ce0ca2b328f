package import ForgeModel
import ForgeSupport
import FoundationEssentials

/// The files of one package on one node.
package struct PackageListing: Sendable {
  private struct Record: Decodable {
    static let kind = "package"
    var info: Data
    /// The files, each as three NUL-terminated fields: `WRITTEN TYPE MODE SIZE`, the path, and the
    /// link target. `WRITTEN` shows whether the file was modified after unpacking.
    var entries: Data
    /// The output of `sha256sum`.
    var sums: Data
  }

  /// The content of a DC/OS package's `pkginfo.json`.
  struct Info: Decodable {
    /// A required package: a name, an ID, or a name and a variant (`expand_require` in pkgpanda).
    struct Requirement: Decodable {
      let name: String

      private enum CodingKeys: CodingKey { case name }

      init(from decoder: any Decoder) throws {
        let text =
          try (try? decoder.singleValueContainer().decode(String.self))
          ?? decoder.container(keyedBy: CodingKeys.self).decode(String.self, forKey: .name)
        name = PackageID(text)?.name ?? text
      }
    }

    var requires: [Requirement]?
    var environment: [String: String]?
  }

  struct Entry: Sendable {
    /// The type, mode, and checksum or link target, or nil for a file that cannot be read.
    var content: String?
    var isDirectory: Bool
    var size: Int64
    /// Whether the file was modified after its package was unpacked.
    var isWritten: Bool
  }

  /// The largest file size in bytes: above any DC/OS file, yet too small for sums to overflow.
  private static let sizeLimit: Int64 = 1 << 36

  let info: Info
  /// The entries by their path within the package.
  private(set) var entries: [String: Entry] = [:]

  package init(_ report: NodeReport, of id: PackageID, on node: NodeName) throws(ForgeError) {
    guard let record = report.records(Record.kind, as: Record.self).last,
      let info = try? ForeignJSON.decode(Info.self, from: record.info)
    else {
      throw ForgeError(
        .refused, "the package \(id.name) is missing", on: node.description,
        observed: "/opt/mesosphere/packages/\(id) has no valid pkginfo.json",
        next: [
          .external(.changeArguments, "choose another node with --node"),
          .external(.fixNode, "copy that directory from one with `cp -a`"),
        ],
        disposition: .final)
    }
    self.info = info
    let sums = Self.sums(in: Array(record.sums))
    let fields = Array(record.entries).split(separator: 0, omittingEmptySubsequences: false)
      .map { String(decoding: $0, as: UTF8.self) }
    for index in stride(from: 2, to: fields.count, by: 3) {
      let words = fields[index - 2].split(separator: " ")
      let path = fields[index - 1]
      guard words.count == 4, let size = Int64(words[3]), (0...Self.sizeLimit).contains(size) else {
        throw ForgeError(.step, "the listing of \(id) is invalid", on: node.description)
      }
      let content = words[1] == "f" ? sums[path] : fields[index]
      entries[path] = Entry(
        content: content.map { "\(words[1]) \(words[2]) \($0)" }, isDirectory: words[1] == "d",
        size: words[1] == "f" ? size : 0, isWritten: words[0] == "1")
    }
  }

  /// Parses sha256sum's `SUM ./PATH` lines. A leading backslash marks a path with escapes.
  private static func sums(in output: [UInt8]) -> [String: String] {
    var sums: [String: String] = [:]
    for line in output.split(separator: 0x0A) {
      let isEscaped = line.first == UInt8(ascii: "\\")
      let rest = line.dropFirst(isEscaped ? 1 : 0)
      var path = String(decoding: rest.dropFirst(68), as: UTF8.self)
      if isEscaped {
        path = path.replacing(/\\(.)/) { ["n": "\n", "r": "\r"][$0.1] ?? String($0.1) }
      }
      sums[path] = String(decoding: rest.prefix(64), as: UTF8.self)
    }
    return sums
  }
}
