/// Arguments that expose mistakes in shell quoting.
enum HostileArguments {
  static let all: [String] = [
    "", " ", "plain", "two words", "'", "''", "it's", #"a"b"#, #"\"#, #"\\'"#, "$HOME", "$(id)",
    "`id`",
    "${IFS}", "a;b", "a&b", "a|b", "a>b", "#c", "~", "~root", "*", "?", "[a-z]", "{a,b}", "!!",
    "-n",
    "--", "-rf", "a\nb", "\n", "\n\n", "a\n", "a\r\nb", "\t", "\u{1}\u{7F}", "\u{1E}", "grüße",
    "日本語",
    "e\u{301}", "🦭", "%s", "\\n", "\\x41", "=", "a=b", "$'x'", "'\"'\"'",
    String(repeating: "x'", count: 25_000), String(repeating: "ab\n", count: 33_000),
  ]
}
