/// The rule that each C library is imported in only one directory. A direct call from elsewhere
/// would bypass the rules against side effects in pure code and against calls around `LossGate`.
enum LibraryRule {
  private static let importers = [
    "CLibvirt": "Libvirt", "CSSH2": "SSH", "CYAML": "Configuration", "CKeys": "Keys",
    "CCrypto": "Support", "CTerminal": "DCOSForge", "CZlib": "Files",
  ]

  static func findings(_ repository: Repository) -> [TidyFinding] {
    var findings: [TidyFinding] = []
    for file in repository.swift(under: "Sources") {
      for (library, importer) in importers where importer != file.directory {
        for start in file.matches(of: "import " + library) {
          findings.append(
            TidyFinding(
              path: file.path, line: file.tokens[start].line, message: "imports \(library)"))
        }
      }
    }
    return findings
  }
}
