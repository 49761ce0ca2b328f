import ForgeSupport

/// The files in `Scripts`, from which a task's script is put together.
enum NodeScript {
  private static let usesPrefix = "# uses: "

  static func file(_ name: String) -> String {
    guard let text = embeddedScripts[name] else { preconditionFailure("no script \(name)") }
    return text
  }

  /// Returns the functions that all scripts share, followed by these files of `Scripts/lib`.
  static func libraries(_ names: [some StringProtocol]) -> String {
    (["prelude"] + names.map { String($0) }).map { file($0 + ".sh") + "\n" }.joined()
  }

  /// Returns a task's file after the libraries that its leading `# uses:` lines name, in order.
  static func body(of task: String) -> String {
    let text = file(task + ".sh")
    var (rest, names) = (text[...], [Substring]())
    while let (line, next) = rest.cut(at: "\n"), line.hasPrefix("#") {
      if line.hasPrefix(usesPrefix) {
        names += line.dropFirst(usesPrefix.count).split(separator: " ")
      }
      rest = next
    }
    return libraries(names) + text
  }
}
