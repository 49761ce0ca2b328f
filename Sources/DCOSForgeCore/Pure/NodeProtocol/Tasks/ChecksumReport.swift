package import ForgeModel

/// The result of ``NodeTask/checksum(path:)``.
package struct ChecksumReport: Hashable, Sendable {
  /// This is the file's SHA-256 as 64 digits, or nil if the file does not exist.
  package var sum: String?

  package init(_ result: CommandResult) {
    sum = result.standardOutput.split(whereSeparator: \.isWhitespace).first.map(String.init)
  }

  /// Returns a plain command line, which needs neither the prelude nor root.
  static func command(for path: String) -> String {
    "sha256sum < \(NodeScript.quote(path)) 2>/dev/null | cut -d' ' -f1"
  }

  /// Returns the output that the command would print for this checksum, where nil means that the
  /// file does not exist.
  package static func text(_ sum: SHA256Sum?) -> String {
    sum.map { $0.description + "\n" } ?? ""
  }
}
