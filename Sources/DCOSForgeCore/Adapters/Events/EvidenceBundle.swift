import ForgeModel
package import ForgeRedaction
import ForgeSupport

/// Collects the text files that may help to explain a failure. Secrets are redacted from each file
/// as it is added.
package struct EvidenceBundle: Sendable {
  package struct File: Hashable, Sendable {
    /// The path is relative to the archive's top-level directory.
    package var path: String
    /// Secrets have already been redacted from this text.
    package var text: String
  }

  /// Records something that could not be collected, or was collected only in part.
  package struct Gap: Hashable, Sendable {
    /// This is the path that the missing file or directory would have had in the archive.
    package var path: String
    package var reason: String
  }

  /// This is the name of the archive's top-level directory.
  package let name: String
  /// Lists the collected files, which do not include the generated MANIFEST.txt.
  package private(set) var files: [File] = []
  package private(set) var gaps: [Gap] = []
  private var paths: Set<String> = []
  /// All files together may have at most this many bytes, because they stay in memory until the
  /// archive is written.
  static let byteLimit = 256 << 20
  private var bytes = 0
  /// Maps each path that was requested more than once to the last number used to make it unique.
  private var uses: [String: Int] = [:]
  private let head: [String]
  private let redaction: Redaction

  /// Creates an empty bundle for a cluster. `milliseconds` is the time of collection, since
  /// 1970-01-01 00:00 UTC. `occasion` is the reason for the collection, and appears in the
  /// manifest.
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

  /// Formats a time for use in file names, such as `20240501T123000Z`. Sorting these strings puts
  /// them in chronological order.
  package static func stamp(_ milliseconds: Int64) -> String {
    let text = EventRecord.iso(milliseconds).prefix { $0 != "." }
    return text.filter { $0 != "-" && $0 != ":" } + "Z"
  }

  /// Adds a file, with its secrets redacted. If the path is already in use, a number is inserted
  /// before the extension. A file that would exceed ``byteLimit`` is omitted, and the manifest says
  /// so.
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

  /// Records in the manifest that `path` could not be collected.
  package mutating func recordGap(_ path: String, _ reason: String) {
    let line = reason.split(whereSeparator: \.isNewline).joined(separator: "; ")
    gaps.append(Gap(path: path, reason: redaction.text(line)))
  }

  /// Returns a single line with the number of collected files and missing items.
  package var summary: String {
    let places = gaps.isEmpty ? "" : ", \(gaps.count.of("item")) missing or incomplete"
    return files.count.of("file") + places + (gaps.isEmpty ? "" : "; see MANIFEST.txt")
  }

  /// Returns the text of MANIFEST.txt, which lists all files, and then each missing item with the
  /// reason.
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
