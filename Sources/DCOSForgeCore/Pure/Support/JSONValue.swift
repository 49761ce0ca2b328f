import FoundationEssentials

/// Any JSON value. An object keeps the order of its members until it is encoded.
package enum JSONValue: Hashable, Sendable {
  package struct Member: Hashable, Sendable {
    package var name: String
    package var value: JSONValue

    package init(name: String, value: JSONValue) {
      self.name = name
      self.value = value
    }
  }

  case string(String)
  case integer(Int)
  case number(Double)
  case boolean(Bool)
  case null
  case array([JSONValue])
  case object([Member])

  package static func object(_ members: KeyValuePairs<String, JSONValue>) -> JSONValue {
    .object(members.map { Member(name: $0.key, value: $0.value) })
  }

  package var members: [Member] {
    if case .object(let members) = self { members } else { [] }
  }

  package func adding(_ more: [Member]) -> JSONValue {
    guard case .object(let members) = self else { return self }
    return .object(members + more)
  }
}

extension JSONValue: Codable {
  /// A member's name. Keyed containers are faster than a dictionary's own `Codable` methods.
  private struct Key: CodingKey {
    let stringValue: String
    var intValue: Int? { nil }

    init(stringValue: String) { self.stringValue = stringValue }
    init?(intValue: Int) { nil }
  }

  /// Decodes any JSON value, and sorts the members of each object by name.
  package init(from decoder: any Decoder) throws {
    let single = try decoder.singleValueContainer()
    // Strings are tried first because they are the most common kind of value, and each failed
    // attempt throws an error.
    if let text = try? single.decode(String.self) {
      self = .string(text)
    } else if let object = try? decoder.container(keyedBy: Key.self) {
      let keys = object.allKeys.sorted { $0.stringValue < $1.stringValue }
      self = .object(
        try keys.map {
          Member(name: $0.stringValue, value: try object.decode(Self.self, forKey: $0))
        })
    } else if single.decodeNil() {
      self = .null
    } else if let number = try? single.decode(Int.self) {
      self = .integer(number)
    } else if let truth = try? single.decode(Bool.self) {
      self = .boolean(truth)
    } else if let number = try? single.decode(Double.self) {
      self = .number(number)
    } else {
      self = .array(try single.decode([JSONValue].self))
    }
  }

  package func encode(to encoder: any Encoder) throws {
    switch self {
    case .string(let text): try text.encode(to: encoder)
    case .integer(let number): try number.encode(to: encoder)
    case .number(let number): try number.encode(to: encoder)
    case .boolean(let truth): try truth.encode(to: encoder)
    case .null: try Int?.none.encode(to: encoder)
    case .array(let items): try items.encode(to: encoder)
    case .object(let members):
      var object = encoder.container(keyedBy: Key.self)
      for member in members {
        let key = Key(stringValue: member.name)
        switch member.value {
        case .string(let text): try object.encode(text, forKey: key)
        case let value: try object.encode(value, forKey: key)
        }
      }
    }
  }
}

extension Encodable {
  package func prettyJSON() throws -> String {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
    return String(decoding: try encoder.encode(self), as: UTF8.self)
  }

  package func lineJSON() throws -> String {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    return String(decoding: try encoder.encode(self), as: UTF8.self)
  }
}

extension JSONValue: ExpressibleByStringLiteral {
  package init(stringLiteral value: String) { self = .string(value) }
}
