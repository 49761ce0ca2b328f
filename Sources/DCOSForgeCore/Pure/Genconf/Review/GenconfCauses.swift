import ForgeConfiguration
import ForgeModel

/// A lookup of the setting to blame when DC/OS reports a parameter that is computed or missing.
struct GenconfCauses {
  let version: DCOSVersion
  let document: PythonYAML.Document
  let values: [String: String]

  /// Returns the key that controls a parameter: itself, or an input from which DC/OS computes it.
  func key(for name: String) -> String {
    guard !isWritten(name), let formula = formula(of: parameter(name)) else { return name }
    let inputs = formula.inputs.map(key(for:))
    // Blame the last input, because a formula lists the input that can make it fail at the end. The
    // earlier inputs have validation rules of their own.
    return inputs.last(where: isWritten) ?? inputs.last(where: isSettable) ?? name
  }

  /// Returns the position of the setting that caused a parameter to be reported.
  func place(of name: String) -> SourcePosition? {
    document.place(of: key(for: name))
      ?? conditions(of: name).last { isWritten($0.name) }.flatMap { document.place(of: $0.name) }
  }

  /// Returns the written settings that make DC/OS read a parameter, such as `use_proxy: true`.
  func reason(for name: String) -> String {
    conditions(of: name).filter { isWritten($0.name) }.map { "\($0.name): \($0.value)" }
      .joined(separator: " and ")
  }

  /// Returns the settings that would make DC/OS read a parameter, or an empty string.
  func remedy(for name: String) -> String {
    let paths = paths(to: name).map { path in path.filter { values[$0.name] != $0.value } }
    guard
      let path = paths.first(where: { path in
        !path.isEmpty && path.allSatisfy { isSettable($0.name) }
      })
    else { return "" }
    return path.map { "\($0.name): \(Self.quoted($0.value))" }.joined(separator: " and ")
  }

  private func isWritten(_ name: String) -> Bool { document.keys[name] != nil }

  private func isSettable(_ name: String) -> Bool {
    parameter(name).map { !$0.isFixed(in: version) } ?? false
  }

  /// Quotes `true` and `false`, because DC/OS expects Booleans as strings.
  private static func quoted(_ value: String) -> String {
    ["true", "false"].contains(value) ? "'\(value)'" : value
  }

  /// Returns the parameter as this DC/OS version defines it. Other versions may differ.
  private func parameter(_ name: String) -> GenconfParameter? {
    GenconfParameters.all.first { $0.name == name && $0.span.contains(version) }
  }

  private func formula(of parameter: GenconfParameter?) -> GenconfFormula? {
    switch parameter?.origin.chosen(for: version) {
    case .computed(let formula), .fixedBy(let formula): formula
    case .fixedIf(let other, let wanted, let formula, _) where values[other] == wanted: formula
    default: nil
    }
  }

  /// Returns the conditions that made DC/OS read a parameter in this configuration.
  private func conditions(of name: String) -> [GenconfSwitch] {
    if case .fixedIf(let other, _, _, _)? = parameter(name)?.origin.chosen(for: version) {
      return [GenconfSwitch(name: other, value: values[other] ?? "")]
    }
    let paths = paths(to: name)
    return paths.first { path in path.allSatisfy { values[$0.name] == $0.value } } ?? []
  }

  /// Returns the alternative conditions for DC/OS to read a parameter or one computed from it.
  private func paths(to name: String) -> [[GenconfSwitch]] {
    switch parameter(name)?.use.chosen(for: version) {
    case .when(let paths): paths
    case .indirectly:
      GenconfParameters.known(in: version).flatMap { user -> [[GenconfSwitch]] in
        guard user.name != name, formula(of: user)?.inputs.contains(name) == true,
          case .when(let paths) = user.use.chosen(for: version)
        else { return [] }
        return paths
      }
    default: []
    }
  }
}

extension PythonYAML.Document {
  func place(of name: String) -> SourcePosition? {
    guard let key = keys[name], let value = values[name] else { return keys[name] }
    return value.line == key.line ? value : key
  }

  func place(of item: String, in name: String) -> SourcePosition? {
    guard case .sequence(let items)? = nodes[name]?.content else { return place(of: name) }
    let found = items.first { node in
      if case .scalar(let text, _) = node.content { text == item } else { false }
    }
    return found?.position ?? place(of: name)
  }
}
