import ForgeModel
package import ForgeRedaction
import ForgeSupport

/// The text files that may help to explain a failure, with their secrets redacted.
package struct EvidenceBundle: Sendable {
  package struct File: Hashable, Sendable {
    /// The path relative to the archive's top-level directory.
    package var path: String
    package var text: String
  }

  /// Something that could not be collected, or only in part.
  package struct Gap: Hashable, Sendable {
    /// The path that the missing item would have had in the archive.
    package var path: String
    package var reason: String
  }

  /// The name of the archive's top-level directory.
  package let name: String
  /// The collected files, without the generated MANIFEST.txt.
  package private(set) var files: [File] = []
  package private(set) var gaps: [Gap] = []
  private var paths: Set<String> = []
  /// The limit on all files together, in bytes. They stay in memory until the archive is written.
  static let byteLimit = 256 << 20
  private var bytes = 0
  /// The last number used to make each repeated path unique.
  private var uses: [String: Int] = [:]
  private let head: [String]
  private let redaction: Redaction

  /// Creates an empty bundle at a time in Unix milliseconds. `occasion` appears in the manifest.
  package init(
    of cluster: String, at milliseconds: Int64, occasion: String, redaction: Redaction
  ) {
    name = "dcosforge-\(cluster)-\(Self.stamp(milliseconds))"
    head = [
      "Evidence of cluster \(cluster), collected \(EventRecord.iso(milliseconds)) by dcosforge "
        + ToolVersion.number, "Reason: \(occasion)",
    ]
    self.redaction = redaction
  }

  /// Formats a time for file names that sort chronologically, such as `20240501T123000Z`.
  package static func stamp(_ milliseconds: Int64) -> String {
    let text = EventRecord.iso(milliseconds).prefix { $0 != "." }
    return text.filter { $0 != "-" && $0 != ":" } + "Z"
  }

  /// Adds a redacted file, numbered if its path is taken. Past ``byteLimit``, records a ``Gap``.
  package mutating func add(_ path: String, _ text: String) {
    guard bytes + text.utf8.count <= Self.byteLimit else {
      return recordGap(path, "omitted: the archive is limited to \(Self.byteLimit >> 20) MiB")
    }
    bytes += text.utf8.count
    var free = path
    while !paths.insert(free).inserted {
      let number = (uses[path] ?? 1) + 1
      uses[path] = number
      let stem = path.lastIndex(of: ".") ?? path.endIndex
      free = "\(path[..<stem])-\(number)\(path[stem...])"
    }
    files.append(File(path: free, text: redaction.text(text)))
  }

  package mutating func recordGap(_ path: String, _ reason: String) {
    let line = reason.split(whereSeparator: \.isNewline).joined(separator: "; ")
    gaps.append(Gap(path: path, reason: redaction.text(line)))
  }

  package var summary: String {
    let places = gaps.isEmpty ? "" : ", \(gaps.count.of("item")) missing or incomplete"
    return files.count.of("file") + places + (gaps.isEmpty ? "" : "; see MANIFEST.txt")
  }

  package var manifest: String {
    var table = Table(header: ["BYTES", "FILE"])
    for file in files.sorted(by: { $0.path < $1.path }) {
      table.add([String(file.text.utf8.count), file.path])
    }
    var lines = head + [""] + table.lines + [""]
    if gaps.isEmpty {
      lines.append("Everything was collected.")
    } else {
      var missing = Table(header: ["MISSING OR INCOMPLETE", "REASON"])
      for gap in gaps.sorted(by: { ($0.path, $0.reason) < ($1.path, $1.reason) }) {
        missing.add([gap.path, gap.reason])
      }
      lines += missing.lines
    }
    return lines.joined(separator: "\n") + "\n"
  }
}
