extension String {
  /// The path with `HOME` in place of a leading `~`, which a shell leaves after `=` and in quotes.
  package func expandingHome(_ environment: [String: String]) -> String {
    guard self == "~" || hasPrefix("~/"), let home = environment["HOME"], home.hasPrefix("/") else {
      return self
    }
    return home + dropFirst()
  }
}
