import Foundation
import Testing

/// Comparisons of generated text with files, whose paths are relative to ``ProjectTree/root``. With
/// `DCOSFORGE_RECORD=1`, the files are written instead.
enum GeneratedPage {
  private static let isRecording = ProcessInfo.processInfo.environment["DCOSFORGE_RECORD"] == "1"

  static func expect(
    _ text: String, is path: String, sourceLocation: SourceLocation = #_sourceLocation
  ) throws {
    let file = URL(filePath: ProjectTree.root + "/" + path)
    let stored = try? String(contentsOf: file, encoding: .utf8)
    guard stored != text else { return }
    guard !isRecording else {
      try FileManager.default.createDirectory(
        at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
      try text.write(to: file, atomically: true, encoding: .utf8)
      return
    }
    let detail = stored.map { firstDifference(stored: $0, generated: text) } ?? "cannot be read"
    Issue.record(
      "\(path) is out of date; DCOSFORGE_RECORD=1 regenerates it\n\(detail)",
      sourceLocation: sourceLocation)
  }

  /// Expects one generated section of a Markdown page to equal `text`. The section ends at `<!--
  /// end of SECTION -->` and starts at the preceding HTML comment. That comment must mention
  /// `DCOSFORGE_RECORD`, so that recording cannot overwrite hand-written text when a marker is
  /// missing.
  static func expect(
    _ text: String, is section: String, of path: String,
    sourceLocation: SourceLocation = #_sourceLocation
  ) throws {
    let page = try String(contentsOfFile: ProjectTree.root + "/" + path, encoding: .utf8)
    var lines = page.components(separatedBy: "\n")
    guard let end = lines.firstIndex(of: "<!-- end of \(section) -->"),
      let begin = lines[..<end].lastIndex(where: { $0.hasPrefix("<!--") }),
      lines[begin].contains("DCOSFORGE_RECORD")
    else {
      Issue.record("\(path) lacks a marker of section \(section)", sourceLocation: sourceLocation)
      return
    }
    lines.replaceSubrange((begin + 1)..<end, with: ["", text, ""])
    try expect(lines.joined(separator: "\n"), is: path, sourceLocation: sourceLocation)
  }

  private static func firstDifference(stored: String, generated: String) -> String {
    let old = stored.components(separatedBy: "\n")
    let new = generated.components(separatedBy: "\n")
    var index = 0
    while index < min(old.count, new.count), old[index] == new[index] { index += 1 }
    let before = index < old.count ? old[index] : "(end of file)"
    let after = index < new.count ? new[index] : "(end of file)"
    return "line \(index + 1):\n- \(before)\n+ \(after)"
  }
}
