/// A log line's prefix: journalctl's `short-iso`, a Docker timestamp, or the kernel's uptime.
struct LogPrefix {
  /// The index at which the message starts, which is the line's start if there is no prefix.
  let end: Int
  /// The range of the host, program and process ID, which are the same in all lines of a process.
  let source: Range<Int>

  init(_ bytes: [UInt8], _ line: Range<Int>) {
    var reader = Reader(bytes: bytes, index: line.lowerBound, end: line.upperBound)
    let isKernel = reader.take("[")
    guard isKernel ? reader.takeSeconds() : reader.takeTime() else {
      end = line.lowerBound
      source = end..<end
      return
    }
    let start = reader.index
    guard !isKernel, reader.takeSource() else {
      end = start
      source = end..<end
      return
    }
    source = start..<(reader.index - 1)
    end = reader.index
  }

  private struct Reader {
    let bytes: [UInt8]
    var index: Int
    let end: Int

    private static let clock = ByteSet(ByteSet.digits + ":.,")
    private static let host = ByteSet(ByteSet.letters + ByteSet.digits + "_.-")
    private static let program = ByteSet(ByteSet.letters + ByteSet.digits + "_.@/-")
    private static let digits = ByteSet(ByteSet.digits)

    /// Consumes a kernel timestamp such as `12.345678] `, including leading spaces.
    mutating func takeSeconds() -> Bool {
      while take(" ") {}
      return takeAll(Self.digits) && take(".") && takeAll(Self.digits) && take("] ")
    }

    /// Consumes a timestamp such as `2024-01-01T00:00:00.123+0000 `, with an optional time zone.
    mutating func takeTime() -> Bool {
      guard take("0000-00-00T"), takeAll(Self.clock) else { return false }
      if !take("Z") { _ = take("+00:00") || take("+0000") || take("-00:00") || take("-0000") }
      return take(" ")
    }

    /// Consumes a log source such as `lxzk01 dcos-net[12]: ` or `lxzk01 kernel: `.
    mutating func takeSource() -> Bool {
      guard takeAll(Self.host, orBeyondASCII: true), take(" ") else { return false }
      if take("kernel: ") { return true }
      return takeAll(Self.program, orBeyondASCII: true) && take("[") && takeAll(Self.digits)
        && take("]: ")
    }

    /// Consumes `pattern`, in which `0` matches any digit, or nothing if it does not match.
    mutating func take(_ pattern: String) -> Bool {
      var place = index
      for wanted in pattern.utf8 {
        guard place < end else { return false }
        let byte = bytes[place]
        guard byte == wanted || wanted == UInt8(ascii: "0") && Self.digits.contains(byte) else {
          return false
        }
        place += 1
      }
      index = place
      return true
    }

    private mutating func takeAll(_ set: ByteSet, orBeyondASCII: Bool = false) -> Bool {
      let start = index
      while index < end, set.contains(bytes[index]) || orBeyondASCII && bytes[index] >= 128 {
        index += 1
      }
      return index > start
    }
  }
}
