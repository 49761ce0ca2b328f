import ForgeSupport

/// The decoding and documentation of one key of the cluster file. ``ClusterFile/keys`` is the only
/// definition of the file's structure. Decoding, spelling suggestions, `config show`, `init`, the
/// JSON Schema and the reference page all derive from it.
struct Key<Root>: Sendable {
  let name: String
  let isRequired: Bool
  let decode: @Sendable (YAMLNode, String, inout ClusterFileDecoder, inout Root) -> Void
  let describe: @Sendable (Root) -> KeyDescription
}

/// A key of the cluster file, for `config show`, `init`, the JSON Schema and the reference page.
package struct KeyDescription: Sendable {
  var name: String
  /// The key's purpose in one sentence, without a final period.
  var summary: String
  /// The accepted values, such as "true or false".
  var kind: String
  var schema: JSONValue
  var isRequired = false
  /// Whether `init` writes the key only as a comment.
  var isMinor = false
  var value: JSONValue?
  /// The value to show for a key without a default.
  var example: JSONValue?
  /// The keys of a section, or of each item in a list of sections.
  var children: [KeyDescription] = []
  /// Whether the value is a list of sections. A list of scalars does not count.
  var isList = false
}

extension Key {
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

  /// Creates a key for a list of scalars. With `orOne`, a single scalar counts as a list of one.
  /// A list that `narrows` something applies to all if it is absent, so an empty one is refused.
  static func list<Value>(
    _ name: String, _ target: Target<[Value]>, _ type: ScalarType<Value>, _ summary: String,
    orOne: Bool = false, narrows: Bool = false, minor isMinor: Bool = true,
    required isRequired: Bool = false, example: JSONValue
  ) -> Key {
    let list = JSONValue.object(["type": "array", "items": type.fileSchema])
    return Key(name: name, isRequired: isRequired) { node, path, decoder, root in
      // The items that were written count, not those that could be read.
      if narrows, node.isNull || node.isEmptyList {
        decoder.refuse(
          path, "wrong-type", "\(path) is empty",
          hint: "list the \(name) that are needed; for none, remove the entry", at: node.position)
      } else if let values = decoder.list(node, of: type, orOne: orOne, at: path) {
        root[keyPath: target] = values
      }
    } describe: { root in
      let values = root[keyPath: target].map(type.write)
      let value: JSONValue = orOne && values.count == 1 ? values[0] : .array(values)
      return KeyDescription(
        name: name, summary: summary,
        kind: orOne ? "\(type.name), or a list of them" : "a list, each \(type.name)",
        schema: orOne ? .object(["anyOf": .array([type.fileSchema, list])]) : list,
        isRequired: isRequired, isMinor: isMinor,
        value: narrows && values.isEmpty ? .none : .some(value), example: example)
    }
  }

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

  /// Creates a key for a list of sections whose absence differs from an empty list. An item that is
  /// a scalar stands for a section with only the key `shorthand`.
  static func optionalSections<Part: Sendable>(
    _ name: String, _ target: Target<[Part]?>, of blank: Part, _ keys: [Key<Part>],
    _ summary: String, shorthand: String? = nil, example: JSONValue
  ) -> Key {
    let list = Key<[Part]>.sections(
      name, \.self, of: blank, keys, summary, minor: true, example: example)
    return Key(name: name, isRequired: false) { node, path, decoder, root in
      var parts: [Part] = []
      list.decode(shorthand.map(node.expandingScalars) ?? node, path, &decoder, &parts)
      root[keyPath: target] = parts
    } describe: { root in
      var description = list.describe(root[keyPath: target] ?? [])
      if root[keyPath: target] == nil { description.value = nil }
      if let scalar = description.children.first(where: { $0.name == shorthand }) {
        let item = JSONValue.array([scalar.schema, .section(description.children)])
        description.schema = .object(["type": "array", "items": .object(["anyOf": item])])
      }
      return description
    }
  }
}

extension YAMLNode {
  fileprivate var isEmptyList: Bool {
    if case .sequence(let items) = content { items.isEmpty } else { false }
  }

  fileprivate func expandingScalars(to key: String) -> YAMLNode {
    guard case .sequence(let items) = content else { return self }
    var list = self
    list.content = .sequence(
      items.map { item in
        guard case .scalar = item.content else { return item }
        var name = item
        var section = item
        name.content = .scalar(key, .plain)
        section.content = .mapping([YAMLPair(key: name, value: item)])
        return section
      })
    return list
  }
}

extension ScalarType {
  /// The JSON Schema for a value of the type or a reference to an environment variable.
  var fileSchema: JSONValue {
    .object(["anyOf": .array([schema, .object(["$ref": "#/$defs/reference"])])])
  }
}

extension JSONValue {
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
