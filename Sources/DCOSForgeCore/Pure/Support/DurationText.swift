extension Duration {
  package var wholeSeconds: Int64 { components.seconds }

  package var wholeMilliseconds: Int64 {
    components.seconds * 1000 + components.attoseconds / 1_000_000_000_000_000
  }

  /// The duration for display, such as `4.2s`, `45s`, `3m05s` or `1h02m`.
  package var brief: String {
    let seconds = wholeSeconds
    if seconds < 10 {
      let tenths = wholeMilliseconds / 100
      return tenths % 10 == 0 ? "\(tenths / 10)s" : "\(tenths / 10).\(tenths % 10)s"
    }
    if seconds < 60 { return "\(seconds)s" }
    if seconds < 3600 { return "\(seconds / 60)m\((seconds % 60).zeroPadded(to: 2))s" }
    return "\(seconds / 3600)h\((seconds % 3600 / 60).zeroPadded(to: 2))m"
  }
}
