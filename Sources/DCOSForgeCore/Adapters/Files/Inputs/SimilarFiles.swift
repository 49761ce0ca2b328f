internal import FoundationEssentials
import SystemPackage

/// Files whose names are probably misspellings of an expected name.
enum SimilarFiles {
  /// Returns the names next to `path` that differ only in case, separators or a common extension,
  /// such as `dcosforge.yml`, `Config.yaml.txt` and `ip_detect.sh`.
  static func beside(_ path: String) -> [String] {
    let path = FilePath(path)
    guard let name = path.lastComponent?.string else { return [] }
    let directory = path.removingLastComponent().string
    let names = try? FileManager.default.contentsOfDirectory(
      atPath: directory.isEmpty ? "." : directory)
    let wanted = normalizedName(of: name)
    return (names ?? []).filter { $0 != name && normalizedName(of: $0) == wanted }.sorted()
  }

  static func advice(for path: String, else advice: String) -> String {
    beside(path).first.map { "did you mean \($0)? Otherwise: \(advice)" } ?? advice
  }

  private static func normalizedName(of name: String) -> String {
    let parts = name.lowercased().split(separator: ".").map { $0.filter { !"-_ ".contains($0) } }
    let aliases = ["yml": "yaml", "img": "qcow2"]
    return parts.filter { !["txt", "sh", "bash"].contains($0) }.map { aliases[$0] ?? $0 }
      .joined(separator: ".")
  }
}
