/// The dependencies between the modules of the package, and who may import which C library.
enum ModuleRules {
  private static let manifest = "Package.swift"
  private static let core = "Sources/DCOSForgeCore"

  /// The only module that imports the C target.
  private static let importers = [
    "CLibvirt": "Libvirt", "CSSH2": "SSH", "CYAML": "Configuration", "CKeys": "Keys",
    "CCrypto": "Support", "CTerminal": "DCOSForge",
  ]

  /// A call `module("Name", uses: "A B")` in the manifest.
  private struct Module {
    var name: String
    var uses: Set<String>
    var line: Int
  }

  private static func modules(in repository: Repository) -> [Module] {
    guard let file = repository.file(manifest) else { return [] }
    return file.matches(of: "module(").compactMap { start -> Module? in
      let rest = file.tokens[(start + 2)...]
      let arguments = rest.prefix(while: { $0.kind != .symbol || $0.text != ")" })
      guard let name = arguments.first, name.kind == .string else { return nil }
      let labeled = arguments.drop(while: { $0.kind != .word || $0.text != "uses" })
      let list: String = labeled.first(where: { $0.kind == .string })?.text ?? ""
      let uses: [String] = list.split(whereSeparator: \.isWhitespace).map { String($0) }
      return Module(name: name.text, uses: Set(uses), line: name.line)
    }
  }

  private static func finding(_ module: Module, _ message: String) -> TidyFinding {
    TidyFinding(path: manifest, line: module.line, message: "\(module.name) \(message)")
  }

  private static func importedTargets(of file: SourceFile) -> [String] {
    let places = (file.words["import"] ?? []).filter { $0 + 1 < file.tokens.count }
    return places.map { file.tokens[$0 + 1].text }
  }

  static func order(_ repository: Repository) -> [TidyFinding] {
    var earlier: Set<String> = []
    var findings: [TidyFinding] = []
    for module in modules(in: repository) {
      for name in module.uses.subtracting(earlier).sorted() {
        findings.append(finding(module, "uses \(name), which is not listed before it"))
      }
      earlier.insert(module.name)
    }
    return findings
  }

  /// SwiftPM would let a module import the dependencies of its dependencies.
  static func imports(_ repository: Repository) -> [TidyFinding] {
    var findings: [TidyFinding] = []
    for module in modules(in: repository) {
      var imported: Set<String> = []
      for file in repository.swift(under: "\(core)/\(module.name)") {
        for target in importedTargets(of: file) {
          if target == "DCOSForgeCore" { imported.insert("Operations") }
          if target.hasPrefix("Forge") { imported.insert(String(target.dropFirst(5))) }
        }
      }
      for name in imported.subtracting(module.uses).sorted() {
        findings.append(finding(module, "imports \(name) but does not name it"))
      }
      for name in module.uses.subtracting(imported).sorted() {
        findings.append(finding(module, "names \(name) but does not import it"))
      }
    }
    return findings
  }

  /// SwiftPM silently ignores a directory that no target names.
  static func directories(_ repository: Repository) -> [TidyFinding] {
    let names = Set(modules(in: repository).map(\.name))
    let package = repository.file(manifest)?.text.filter { !$0.isWhitespace } ?? ""
    func isBuilt(_ file: SourceFile) -> Bool {
      if file.isUnder(core) { return names.contains(file.module) }
      guard file.isSwift, file.isUnder("Tests/DCOSForgeCoreTests") else { return true }
      let path = file.path.split(separator: "/")
      let (call, name) = path[2] == "Support" ? ("support", path[3]) : ("tests", path[2])
      return package.contains("\(call)(\"\(name)\"")
    }
    return repository.files.filter { !isBuilt($0) }.map {
      TidyFinding(path: $0.path, line: 1, message: "is in no module of \(manifest)")
    }
  }

  static func cLibraries(_ repository: Repository) -> [TidyFinding] {
    var findings: [TidyFinding] = []
    for file in repository.swift(under: "Sources") {
      for target in importedTargets(of: file) {
        guard let importer = importers[target], importer != file.module else { continue }
        findings.append(TidyFinding(path: file.path, line: 1, message: "imports \(target)"))
      }
    }
    return findings
  }

  static func page(_ repository: Repository) -> [TidyFinding] {
    let path = "docs/architecture.md"
    let lines: [Substring] = repository.file(path)?.lines ?? []
    return modules(in: repository).compactMap { module -> TidyFinding? in
      let row = "| `\(module.name)/` |"
      guard !lines.contains(where: { $0.hasPrefix(row) }) else { return nil }
      return TidyFinding(path: path, line: 1, message: "has no table row for \(module.name)")
    }
  }
}
