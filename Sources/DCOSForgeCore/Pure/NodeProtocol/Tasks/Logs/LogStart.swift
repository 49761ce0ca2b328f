import FoundationEssentials

extension LogRequest.Start {
  /// Parses a time as `journalctl --since` does, but in UTC unless it has an offset. It may be a
  /// duration such as `2h30m` or `1 day ago`, a date, a time of day, both, ISO 8601, `@SECONDS`,
  /// `today` or `yesterday`. The text is never sent to a node. `now` is in seconds since 1970.
  package init?(_ text: String, now: Int64) {
    let text = text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    let midnight = now - now % 86400
    if text == "now" {
      self = .epoch(now)
    } else if text == "today" {
      self = .epoch(midnight)
    } else if text == "yesterday" {
      self = .epoch(midnight - 86400)
    } else if text.hasPrefix("@") {
      guard let seconds = Self.number(Self.withoutFraction(text.dropFirst())) else { return nil }
      self = .epoch(seconds)
    } else if let seconds = Self.duration(text) {
      self = .secondsAgo(seconds)
    } else if let seconds = Self.point(text, now: now) {
      self = .epoch(seconds)
    } else {
      return nil
    }
  }

  var journalctlArgument: String {
    switch self {
    case .secondsAgo(let seconds): "-\(seconds)s"
    case .epoch(let seconds): "@\(seconds)"
    }
  }

  var dockerLogsArgument: String {
    switch self {
    case .secondsAgo(let seconds): "\(seconds)s"
    case .epoch(let seconds): "\(seconds)"
    }
  }

  private static func number(_ text: some StringProtocol) -> Int64? {
    let isNumber =
      (1...11).contains(text.utf8.count) && text.utf8.allSatisfy { (0x30...0x39).contains($0) }
    return isNumber ? Int64(text) : nil
  }

  private static func withoutFraction(_ seconds: Substring) -> Substring {
    seconds.replacing(/[.,][0-9]+$/, with: "")
  }

  /// The supported units of systemd.time(7), with their lengths in seconds.
  private static let units: [String: Int64] = [
    "s": 1, "sec": 1, "second": 1, "seconds": 1, "m": 60, "min": 60, "minute": 60, "minutes": 60,
    "h": 3600, "hr": 3600, "hour": 3600, "hours": 3600, "d": 86400, "day": 86400, "days": 86400,
    "w": 604_800, "week": 604_800, "weeks": 604_800,
  ]

  private static func duration(_ text: String) -> Int64? {
    var rest = Substring(text)
    if rest.hasSuffix(" ago") {
      rest = rest.dropLast(4)
    } else if rest.first == "-" {
      rest.removeFirst()
    }
    var seconds: Int64 = 0
    repeat {
      let digits = rest.prefix { $0.isASCII && $0.isNumber }
      rest = rest.dropFirst(digits.count).drop { $0 == " " }
      let unit = rest.prefix { $0.isASCII && $0.isLetter }
      rest = rest.dropFirst(unit.count).drop { $0 == " " }
      guard let count = number(digits), digits.count <= 7, let length = units[String(unit)] else {
        return nil
      }
      seconds += count * length
    } while !rest.isEmpty
    return seconds
  }

  /// Parses a date with an optional time, or a time of day that refers to today.
  private static func point(_ text: String, now: Int64) -> Int64? {
    guard let zoned = text.wholeMatch(of: /(.*:[\d.,]+) ?([-+])(\d\d)(?::?(\d\d))?/) else {
      return local(text.replacing(#/ UTC$|Z$/#, with: ""), midnight: now - now % 86400)
    }
    guard let size = time("\(zoned.3):\(zoned.4 ?? "00")") else { return nil }
    let offset = zoned.2 == "-" ? -size : size
    let midnight = now + offset - (now + offset) % 86400
    return local(String(zoned.1), midnight: midnight).map { $0 - offset }
  }

  private static func local(_ text: String, midnight: Int64) -> Int64? {
    let words = text.split(omittingEmptySubsequences: false) { " T".contains($0) }.map(String.init)
    switch words.count {
    case 1: return day(words[0]) ?? time(words[0]).map { midnight + $0 }
    case 2:
      guard let day = day(words[0]), let time = time(words[1]) else { return nil }
      return day + time
    default: return nil
    }
  }

  private static func day(_ text: String) -> Int64? {
    let style = Date.ISO8601FormatStyle(timeZone: .gmt).year().month().day()
    guard text.utf8.count == 10, let date = try? style.parse(text), date.formatted(style) == text
    else { return nil }
    return Int64(date.timeIntervalSince1970.rounded(.down))
  }

  private static func time(_ text: String) -> Int64? {
    let parts = text.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
    guard (2...3).contains(parts.count) else { return nil }
    var seconds: Int64 = 0
    for (index, limit) in [24, 60, 60].enumerated() {
      let written = index < parts.count ? parts[index][...] : "0"
      let part = index < 2 ? written : withoutFraction(written)
      guard part.utf8.count <= 2, let value = number(part), value < limit else { return nil }
      seconds = seconds * 60 + value
    }
    return seconds
  }
}
