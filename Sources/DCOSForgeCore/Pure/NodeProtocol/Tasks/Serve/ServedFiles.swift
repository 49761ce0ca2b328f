package import ForgeModel

/// The checksums of the files that nodes download from the bootstrap node. They reach a node over
/// SSH, because the files themselves come over plain HTTP.
package struct ServedFiles: Hashable, Sendable {
  private static let installerPath = "dcos_install.sh"

  /// The SHA-256 of `dcos_install.sh`.
  package let installer: SHA256Sum
  /// One line for each file, as `sha256sum` prints it, in the order of the paths.
  package let listing: String
  /// Whether the packages are listed. dcosforge up to 0.5.0 recorded no checksums for them.
  package let coversPackages: Bool

  package init(installer: SHA256Sum, others: [String: SHA256Sum]) {
    self.installer = installer
    coversPackages = !others.isEmpty
    listing = others.merging([Self.installerPath: installer]) { $1 }.sorted { $0.key < $1.key }
      .map { "\($0.value)  \($0.key)" }.joined(separator: "\n")
  }

  /// Parses a node's listing, or returns nil if it lacks `dcos_install.sh` or has a line that is
  /// unsafe for another node to use as a path.
  package init?(listing: String) {
    var sums: [String: SHA256Sum] = [:]
    for line in ReportText.lines(listing) {
      let words = line.split(separator: " ")
      guard words.count == 2, let sum = SHA256Sum(words[0]), Self.isPlain(words[1]) else {
        return nil
      }
      sums[String(words[1])] = sum
    }
    guard let installer = sums.removeValue(forKey: Self.installerPath) else { return nil }
    self.init(installer: installer, others: sums)
  }

  private static func isPlain(_ path: Substring) -> Bool {
    path.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "@._+:/-".contains($0)) }
      && path.split(separator: "/", omittingEmptySubsequences: false)
        .allSatisfy { !$0.isEmpty && !$0.hasPrefix(".") }
  }
}
