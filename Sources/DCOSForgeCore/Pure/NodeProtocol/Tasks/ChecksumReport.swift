package import ForgeModel

package struct ChecksumReport: Hashable, Sendable {
  /// The SHA-256 as 64 digits, or nil if the file does not exist.
  package var sum: String?

  package init(_ result: CommandResult) {
    sum = result.standardOutput.split(whereSeparator: \.isWhitespace).first.map(String.init)
  }

  /// Returns a command that prints a file's SHA-256, and needs neither root nor `lib/prelude.sh`.
  static func command(for path: String) -> String {
    "sha256sum < \(path.shellQuoted) 2>/dev/null | cut -d' ' -f1"
  }

  package static func text(_ sum: SHA256Sum?) -> String {
    sum.map { $0.description + "\n" } ?? ""
  }
}
