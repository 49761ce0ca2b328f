import Algorithms

/// The string operations of the installer's Python 3.6, following its language reference.
enum PythonText {
  static func isSpace(_ scalar: Unicode.Scalar) -> Bool {
    scalar.properties.isWhitespace || (0x1C...0x1F).contains(scalar.value)
  }

  /// Returns whether the character is in Python's `string.whitespace`.
  static func isASCIISpace(_ scalar: Unicode.Scalar) -> Bool {
    scalar == " " || (0x09...0x0D).contains(scalar.value)
  }

  /// Returns the value of a decimal digit in any Unicode script.
  static func digit(_ scalar: Unicode.Scalar) -> Int? {
    if scalar.isASCII { return (48...57).contains(scalar.value) ? Int(scalar.value) - 48 : nil }
    guard scalar.properties.generalCategory == .decimalNumber else { return nil }
    return scalar.properties.numericValue.map { Int($0) }
  }

  /// Returns whether Python's `\w` matches the character.
  static func isWord(_ scalar: Unicode.Scalar) -> Bool {
    if scalar.isASCII {
      return scalar == "_" || scalar.properties.isAlphabetic || digit(scalar) != nil
    }
    return scalar.properties.isAlphabetic || scalar.properties.numericType != nil
  }

  /// Emulates Python's `str.strip`.
  static func stripped(_ text: String) -> String.UnicodeScalarView.SubSequence {
    text.unicodeScalars.trimming(while: isSpace)
  }

  static func wordCount(_ text: String) -> Int {
    text.unicodeScalars.split(whereSeparator: isSpace).count
  }

  /// Emulates `int(text)`, clamping to 64 bits, and returns nil where Python raises ValueError.
  static func integer(_ text: String) -> Int? {
    var rest = stripped(text)
    var isNegative = false
    if let sign = rest.first, sign == "+" || sign == "-" {
      isNegative = sign == "-"
      rest.removeFirst()
    }
    var value = 0
    var allowsUnderscore = false
    guard !rest.isEmpty else { return nil }
    for scalar in rest {
      if scalar == "_" {
        guard allowsUnderscore else { return nil }
        allowsUnderscore = false
        continue
      }
      guard let digit = digit(scalar) else { return nil }
      allowsUnderscore = true
      value = clampedAppend(digit, to: value)
    }
    guard allowsUnderscore else { return nil }
    return isNegative ? -value : value
  }

  private static func clampedAppend(_ digit: Int, to value: Int) -> Int {
    let (product, overflow) = value.multipliedReportingOverflow(by: 10)
    let (sum, carried) = product.addingReportingOverflow(digit)
    return overflow || carried ? Int.max : sum
  }

  /// Splits a value such as `24hrs`, as Python's match of `([\d\.]+)(\w+)` at its start does.
  static func numberAndUnit(_ text: String) -> (number: String, unit: String)? {
    let scalars = Array(text.unicodeScalars)
    let run = scalars.prefix { $0 == "." || digit($0) != nil }.count
    var end = run
    while end >= 1 {
      let unit = scalars[end...].prefix(while: isWord)
      if !unit.isEmpty {
        return (string(scalars[..<end]), string(unit))
      }
      end -= 1
    }
    return nil
  }

  /// Emulates Python's `rpartition`. The first element is nil if there is no separator.
  static func lastPartition(_ text: String, at separator: Unicode.Scalar) -> (String?, String) {
    let scalars = text.unicodeScalars
    guard let index = scalars.lastIndex(of: separator) else { return (nil, text) }
    return (String(scalars[..<index]), String(scalars[scalars.index(after: index)...]))
  }

  static func string(_ scalars: some Sequence<Unicode.Scalar>) -> String {
    var view = String.UnicodeScalarView()
    view.append(contentsOf: scalars)
    return String(view)
  }
}
