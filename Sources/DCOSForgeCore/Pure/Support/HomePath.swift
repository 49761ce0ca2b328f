extension String {
  /// Replaces a leading `~` with `HOME`, which a shell does not do after `=` or inside quotes.
  package func expandingHome(_ environment: [String: String]) -> String {
    guard self == "~" || hasPrefix("~/"), let home = environment["HOME"], home.hasPrefix("/") else {
      return self
    }
    return home + dropFirst()
  }
}
