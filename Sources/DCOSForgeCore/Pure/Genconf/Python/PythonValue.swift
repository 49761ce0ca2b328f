/// A Python object that results from parsing YAML or JSON.
package indirect enum PythonValue: Hashable, Sendable {
  case none
  case bool(Bool)
  /// An integer of any size, as decimal digits with an optional minus sign.
  case integer(String)
  case float(Double)
  case string(String)
  case list([PythonValue])
  /// The pairs, in the order in which their keys were first inserted.
  case dictionary([PythonPair])
  /// The Python name of a type that DC/OS cannot serialize, such as a date, bytes or a set.
  case opaque(String)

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

  /// An approximation of Python's `str`, close enough to display a dictionary key.
  var shown: String {
    switch self {
    case .none: "None"
    case .bool(let flag): flag ? "True" : "False"
    case .string(let text), .opaque(let text): text
    default: PythonJSON.dump(self) ?? typeName
    }
  }

  var isHashable: Bool {
    switch self {
    case .list, .dictionary: false
    case .opaque(let name): name != "set"
    default: true
    }
  }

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

/// A Python dictionary, in which a repeated key keeps its position and takes the new value.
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
  /// One value for all keys that a Python dictionary treats as equal, such as 1, 1.0 and True.
  fileprivate var normalized: PythonValue {
    switch self {
    case .bool(let flag): .integer(flag ? "1" : "0")
    case .float(let number):
      Int(exactly: number).map { .integer(String($0)) } ?? self
    default: self
    }
  }
}

/// A way in which DC/OS's installer fails on a parameter.
enum GenconfError: Error, Hashable {
  /// A validation message. If `fix` is empty, the parameter's rule is shown as advice.
  case rejected(String, fix: String = "")
  /// A crash with a Python traceback.
  case crash(String, fix: String = "")
  /// A skipped validation, because a value that the parameter depends on already has an error.
  case skipped
}
