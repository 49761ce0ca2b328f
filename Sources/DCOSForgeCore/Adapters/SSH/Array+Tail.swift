extension [UInt8] {
  /// Avoids `suffix`, for which Swift would choose the overload that visits every byte.
  mutating func append(_ bytes: [UInt8], keepingLast limit: Int) {
    self += bytes[Swift.max(0, bytes.count - limit)...]
    removeFirst(Swift.max(0, count - limit))
  }
}
