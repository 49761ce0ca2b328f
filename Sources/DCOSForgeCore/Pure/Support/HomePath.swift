extension String {
  /// Returns the path with a leading `~` replaced by `HOME`. A shell does not expand `~` after `=`
  /// or inside quotes.
  package func expandingHome(_ environment: [String: String]) -> String {
    guard self == "~" || hasPrefix("~/"), let home = environment["HOME"], home.hasPrefix("/") else {
      return self
    }
    return home + dropFirst()
  }
}
