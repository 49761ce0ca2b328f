/// The rule that every refusal has a remedy, and every destructive remedy says what it erases.
enum RemedyRule {
  static func findings(_ repository: Repository) -> [TidyFinding] {
    repository.swift(under: "Sources").flatMap { file in
      calls(of: "ForgeError(", in: file, lacking: "next") {
        $0.kind == .word && ["refused", "locked"].contains($0.text)
      }
        + calls(of: ".run(", in: file, lacking: "erasing") {
          $0.kind == .string
            && ["wipe", "destroy", "disks delete"].contains(where: $0.text.hasPrefix)
        }
    }
  }

  /// Reports each call to `code` that lacks `label`, if a token of its first argument meets
  /// `needs`.
  private static func calls(
    of code: String, in file: SourceFile, lacking label: String, needs: (Token) -> Bool
  ) -> [TidyFinding] {
    file.matches(of: code).compactMap { start in
      var depth = 0
      var arguments: [Token] = []
      for token in file.tokens[(start + SwiftLexer.tokens(of: code).count)...] {
        if token.kind == .symbol, token.text == "(" { depth += 1 }
        if token.kind == .symbol, token.text == ")" { depth -= 1 }
        if depth < 0 { break }
        if depth == 0 { arguments.append(token) }
      }
      guard arguments.prefix(while: { $0.text != "," }).contains(where: needs),
        !zip(arguments, arguments.dropFirst()).contains(where: {
          $0.text == label && $1.text == ":"
        })
      else { return nil }
      return TidyFinding(path: file.path, line: file.tokens[start].line, message: "lacks \(label):")
    }
  }
}
