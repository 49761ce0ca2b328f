import ForgeSupport

/// Defines how one key of the cluster file is decoded and documented. The table
/// ``ClusterFile/keys`` is the only definition of the file's structure. Decoding, suggestions for
/// misspelled keys, `config show`, the file that `init` writes, the JSON Schema and the reference
/// page are all derived from it.
struct Key<Root>: Sendable {
  let name: String
  /// A mapping that lacks a required key is rejected.
  let isRequired: Bool
  /// Decodes the YAML node at the given key path, and stores the value in the root.
  let decode: @Sendable (YAMLNode, String, inout ClusterFileDecoder, inout Root) -> Void
  /// Returns the description of this cluster file key, including the value that the key has in the
  /// given decoded settings.
  let describe: @Sendable (Root) -> KeyDescription
}

/// Describes a key of the cluster file for `config show`, the file that `init` writes, the JSON
/// Schema and the reference page.
package struct KeyDescription: Sendable {
  var name: String
  /// The summary states the key's purpose in one sentence, without a final period.
  var summary: String
  /// This text names the accepted values, such as "true or false".
  var kind: String
  var schema: JSONValue
  /// A mapping that lacks a required key is rejected.
  var isRequired = false
  /// If this is true, the file that `init` writes shows the key only as a comment.
  var isMinor = false
  var value: JSONValue?
  /// The example is shown for a key that has no default value.
  var example: JSONValue?
  /// The children are the keys of a section, or of each item in a list of sections.
  var children: [KeyDescription] = []
  /// This is true only for a list of sections, not for a list of scalars.
  var isList = false
}

extension Key {
  /// A target is the key path of the property that stores a decoded value.
  typealias Target<Value> = any WritableKeyPath<Root, Value> & Sendable

  /// Creates a scalar key whose default is the initial value of the target property.
  static func value<Value>(
    _ name: String, _ target: Target<Value>, _ type: ScalarType<Value>, _ summary: String,
    minor isMinor: Bool = false, required isRequired: Bool = false, example: JSONValue? = nil
  ) -> Key {
    Key(name: name, isRequired: isRequired) { node, path, decoder, root in
      if let value = decoder.scalar(node, as: type, at: path) { root[keyPath: target] = value }
    } describe: { root in
      KeyDescription(
        name: name, summary: summary, kind: type.name, schema: type.fileSchema,
        isRequired: isRequired, isMinor: isMinor, value: type.write(root[keyPath: target]),
        example: example)
    }
  }

  static func required<Value>(
    _ name: String, _ target: Target<Value>, _ type: ScalarType<Value>, _ summary: String,
    example: JSONValue
  ) -> Key {
    .value(name, target, type, summary, required: true, example: example)
  }

  /// Creates a scalar key that has no default value.
  static func optional<Value>(
    _ name: String, _ target: Target<Value?>, _ type: ScalarType<Value>, _ summary: String,
    required isRequired: Bool = false, example: JSONValue
  ) -> Key {
    Key(name: name, isRequired: isRequired) { node, path, decoder, root in
      if let value = decoder.scalar(node, as: type, at: path) { root[keyPath: target] = value }
    } describe: { root in
      KeyDescription(
        name: name, summary: summary, kind: type.name, schema: type.fileSchema,
        isRequired: isRequired, isMinor: true, value: root[keyPath: target].map(type.write),
        example: example)
    }
  }

  /// Creates a key whose value is a list of scalars. If `orOne` is true, a single scalar is
  /// accepted as a list of one item.
  static func list<Value>(
    _ name: String, _ target: Target<[Value]>, _ type: ScalarType<Value>, _ summary: String,
    orOne: Bool = false, minor isMinor: Bool = true, required isRequired: Bool = false,
    example: JSONValue
  ) -> Key {
    let list = JSONValue.object(["type": "array", "items": type.fileSchema])
    return Key(name: name, isRequired: isRequired) { node, path, decoder, root in
      if let values = decoder.list(node, of: type, orOne: orOne, at: path) {
        root[keyPath: target] = values
      }
    } describe: { root in
      let values = root[keyPath: target].map(type.write)
      return KeyDescription(
        name: name, summary: summary,
        kind: orOne ? "\(type.name), or a list of them" : "a list, each \(type.name)",
        schema: orOne ? .object(["anyOf": .array([type.fileSchema, list])]) : list,
        isRequired: isRequired, isMinor: isMinor,
        value: orOne && values.count == 1 ? values[0] : .array(values), example: example)
    }
  }

  /// Creates a key whose value is a mapping with its own keys.
  static func section<Part>(
    _ name: String, _ target: Target<Part>, _ keys: [Key<Part>], _ summary: String
  ) -> Key {
    Key(name: name, isRequired: false) { node, path, decoder, root in
      decoder.section(node, keys, at: path, into: &root[keyPath: target])
    } describe: { root in
      let children = keys.map { $0.describe(root[keyPath: target]) }
      return KeyDescription(
        name: name, summary: summary, kind: "a section", schema: .section(children),
        isMinor: children.allSatisfy(\.isMinor), value: .values(of: children), children: children)
    }
  }

  /// Creates a key whose value is a list of mappings. Each mapping is decoded into a copy of
  /// `blank`.
  static func sections<Part: Sendable>(
    _ name: String, _ target: Target<[Part]>, of blank: Part, _ keys: [Key<Part>],
    _ summary: String, minor isMinor: Bool = false,
    example: JSONValue? = nil
  ) -> Key {
    Key(name: name, isRequired: false) { node, path, decoder, root in
      if let parts = decoder.sections(node, of: blank, keys, at: path) {
        root[keyPath: target] = parts
      }
    } describe: { root in
      let children = keys.map { $0.describe(blank) }
      let parts = root[keyPath: target].map { part in
        JSONValue.values(of: keys.map { $0.describe(part) })
      }
      return KeyDescription(
        name: name, summary: summary, kind: "a list of sections",
        schema: .object(["type": "array", "items": .section(children)]),
        isMinor: isMinor, value: .array(parts),
        example: example, children: children, isList: true)
    }
  }
}

extension ScalarType {
  /// This JSON Schema accepts either a value of the type or a reference to an environment variable.
  var fileSchema: JSONValue {
    .object(["anyOf": .array([schema, .object(["$ref": "#/$defs/reference"])])])
  }
}

extension JSONValue {
  /// Returns an object with the values of the keys, omitting keys that are not set.
  static func values(of keys: [KeyDescription]) -> JSONValue {
    .object(
      keys.compactMap { key in
        // Omit a section of the cluster file in which no key is set.
        key.value.flatMap { value in
          !key.children.isEmpty && value == .object([:])
            ? nil : Member(name: key.name, value: value)
        }
      })
  }

  /// Returns the JSON Schema of a mapping with the given keys.
  static func section(_ keys: [KeyDescription]) -> JSONValue {
    let properties = keys.map { key in
      let isDefault = !key.isRequired && key.children.isEmpty
      var schema = key.schema.members
      schema.append(Member(name: "description", value: .string(key.summary)))
      if isDefault, let value = key.value { schema.append(Member(name: "default", value: value)) }
      return Member(name: key.name, value: .object(schema))
    }
    return .object([
      "type": "object", "additionalProperties": .boolean(false), "properties": .object(properties),
      "required": .array(keys.filter(\.isRequired).map { .string($0.name) }),
    ])
  }
}
