import ForgeSupport

/// Checks of the text of DC/OS's `ip-detect` script, which do not run it.
package enum IPDetectScript {
  /// Returns a script's problems. Its line endings must already be LF, as the installer makes them.
  package static func findings(_ script: [UInt8]) -> [String] {
    guard !script.isEmpty else { return ["the file is empty"] }
    if let encoding = SavedText.foreignEncoding(of: script) {
      return ["the file is \(encoding); save it as ASCII"]
    }
    var findings: [String] = []
    // The installer runs without a locale, so it can write only ASCII (gen/__init__.py).
    if let index = script.firstIndex(where: { $0 >= 0x80 }) {
      let line = script[..<index].count { $0 == 0x0A } + 1
      let character = SavedText.character(at: index, of: script)
      findings.append("line \(line) contains \(character); the installer accepts ASCII only")
    }
    if script.contains(0) { findings.append("the file contains a NUL byte") }
    let text = script.trimmingPrefix(SavedText.byteOrderMark)
    if !text.starts(with: "#!/".utf8) && !text.starts(with: "#! /".utf8) {
      findings.append("the first line is not a shebang with an absolute path, such as #!/bin/bash")
    }
    return findings
  }

  /// Returns the first unfilled template placeholder outside comments, such as `<interface>`.
  package static func placeholder(in script: [UInt8]) -> String? {
    let word = /[\s="'](<[A-Za-z][\w -]{0,40}\w>)/
    for line in script.split(separator: 0x0A) where line.contains(UInt8(ascii: "<")) {
      let code = String(decoding: line.prefix { $0 != UInt8(ascii: "#") }, as: UTF8.self)
      if let match = code.firstMatch(of: word) { return String(match.1) }
    }
    return nil
  }
}
