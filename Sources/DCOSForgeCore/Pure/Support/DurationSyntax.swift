extension Duration {
  /// Parses a duration such as `90s` or `1h30m`, with each unit at most once and the largest first.
  package init?(_ text: some StringProtocol) {
    let form = /(?:([0-9]{1,7})h)?(?:([0-9]{1,7})m)?(?:([0-9]{1,7})s)?/
    guard !text.isEmpty, let match = String(text).wholeMatch(of: form) else { return nil }
    let numbers = [match.1, match.2, match.3].map { $0.flatMap { Int($0) } ?? 0 }
    self = .seconds(numbers[0] * 3600 + numbers[1] * 60 + numbers[2])
  }

  /// The whole seconds in the syntax of the cluster file, such as `1h30m`, `10m` or `45s`.
  package var fileForm: String {
    let seconds = components.seconds
    let parts = [(seconds / 3600, "h"), (seconds / 60 % 60, "m"), (seconds % 60, "s")]
    let text = parts.filter { $0.0 > 0 }.map { "\($0.0)\($0.1)" }.joined()
    return text.isEmpty ? "0s" : text
  }
}
