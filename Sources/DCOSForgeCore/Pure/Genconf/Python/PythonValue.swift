/// Represents the Python object that results from parsing YAML or JSON.
package indirect enum PythonValue: Hashable, Sendable {
  case none
  case bool(Bool)
  /// The integer is stored as decimal digits with an optional minus sign, because it may be of any
  /// size.
  case integer(String)
  case float(Double)
  case string(String)
  case list([PythonValue])
  /// A dictionary's pairs are in the order in which their keys were first inserted.
  case dictionary([PythonPair])
  /// The value has a type that DC/OS cannot serialize, such as a date, bytes or a set. The
  /// associated value is the Python type name.
  case opaque(String)

  /// Returns the name of the value's Python type.
  var typeName: String {
    switch self {
    case .none: "NoneType"
    case .bool: "bool"
    case .integer: "int"
    case .float: "float"
    case .string: "str"
    case .list: "list"
    case .dictionary: "dict"
    case .opaque(let name): name
    }
  }

  /// Describes the value's type in plain words for error messages.
  var kindName: String {
    switch self {
    case .none: "an empty value"
    case .bool: "true or false"
    case .integer: "a whole number"
    case .float: "a decimal number"
    case .string: "a string"
    case .list: "a list"
    case .dictionary: "a mapping"
    case .opaque(let name): name.hasPrefix("date") ? "a date" : "a value of type \(name)"
    }
  }

  /// Approximates Python's `str`, closely enough to display a dictionary key.
  var shown: String {
    switch self {
    case .none: "None"
    case .bool(let flag): flag ? "True" : "False"
    case .string(let text), .opaque(let text): text
    default: PythonJSON.dump(self) ?? typeName
    }
  }

  /// This is true if Python allows the value as a dictionary key.
  var isHashable: Bool {
    switch self {
    case .list, .dictionary: false
    case .opaque(let name): name != "set"
    default: true
    }
  }

  /// Returns the value for a string key, or nil if the key is missing or this value is not a
  /// dictionary.
  subscript(key: String) -> PythonValue? {
    guard case .dictionary(let pairs) = self else { return nil }
    return pairs.last { $0.key == .string(key) }?.value
  }

  /// Emulates Python's `==`, under which numbers compare by value and Booleans equal 0 and 1.
  func isEqual(to other: PythonValue) -> Bool {
    if let one = number, let two = other.number { return one == two }
    return self == other
  }

  private var number: Double? {
    switch self {
    case .bool(let flag): flag ? 1 : 0
    case .integer(let digits): Double(digits)
    case .float(let value): value
    default: nil
    }
  }
}

package struct PythonPair: Hashable, Sendable {
  var key: PythonValue
  var value: PythonValue
}

/// Collects pairs as a Python dictionary does, so a repeated key keeps its position and takes the
/// new value.
struct PythonDictionary {
  private(set) var pairs: [PythonPair] = []
  private var places: [PythonValue: Int] = [:]

  mutating func set(_ key: PythonValue, _ value: PythonValue) {
    if let place = places[key.normalized] {
      pairs[place].value = value
    } else {
      places[key.normalized] = pairs.count
      pairs.append(PythonPair(key: key, value: value))
    }
  }
}

extension PythonValue {
  /// Returns one canonical value for keys that a Python dictionary treats as equal, such as 1, 1.0
  /// and True.
  fileprivate var normalized: PythonValue {
    switch self {
    case .bool(let flag): .integer(flag ? "1" : "0")
    case .float(let number):
      Int(exactly: number).map { .integer(String($0)) } ?? self
    default: self
    }
  }
}

/// Describes how DC/OS's installer fails on a parameter.
enum GenconfError: Error, Hashable {
  /// DC/OS's installer rejects the parameter with this validation message. If `fix` is empty, the
  /// operator is shown the description of the parameter's validation rule as advice.
  case rejected(String, fix: String = "")
  /// DC/OS's installer crashes on the parameter with a Python traceback.
  case crash(String, fix: String = "")
  /// The parameter is not validated, because an error was already reported for a value that it
  /// depends on.
  case skipped
}
