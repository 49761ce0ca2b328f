package import ForgeModel

/// Describes a parameter of DC/OS's config.yaml, including the source of its value and its
/// validation rule. The sources are `gen/calc.py`, `gen/dcos-config.yaml`,
/// `gen/build_deploy/bash.py` and `ssh/validate.py` at the tags 1.11.0 to 2.2.1 of `dcos/dcos`.
package struct GenconfParameter: Sendable {
  /// Specifies the type of a parameter's value.
  package enum Kind: String, Sendable {
    case text
    case boolean
    case integer
    /// The value is a list of strings.
    case list
    case dictionary
    /// The value is a number followed by a Mesos time unit, such as `24hrs`.
    case duration
    /// The value is a path on the node.
    case path
    /// The value names a file next to config.yaml.
    case file
    /// The value is an IP address or a subnet.
    case address
  }

  package let name: String
  package let kind: Kind
  /// The parameter exists only in these DC/OS versions.
  package let span: GenconfSpan
  let origin: GenconfOrigin
  /// DC/OS reads and validates the parameter only under this condition.
  let use: GenconfUse
  let rule: GenconfRule
  /// This phrase describes the parameter in the reference page and in messages.
  package let meaning: String
  /// This text recommends how to set the parameter, and may be empty.
  package let advice: String

  init(
    _ name: String, _ kind: Kind, _ origin: GenconfOrigin, _ use: GenconfUse,
    in span: GenconfSpan = .all, rule: GenconfRule = .none, _ meaning: String = "",
    _ advice: String = ""
  ) {
    self.name = name
    self.kind = kind
    self.span = span
    self.origin = origin
    self.use = use
    self.rule = rule
    self.meaning = meaning
    self.advice = advice
  }

  /// Creates a parameter that DC/OS always reads.
  init(
    _ name: String, _ kind: Kind, _ origin: GenconfOrigin, in span: GenconfSpan = .all,
    rule: GenconfRule = .none, _ meaning: String = "", _ advice: String = ""
  ) {
    self.init(name, kind, origin, .always, in: span, rule: rule, meaning, advice)
  }

  /// Describes in words which values DC/OS accepts for the parameter. It is empty if every value is
  /// accepted.
  package var ruleText: String { rule.text }

  /// Returns true if this DC/OS version sets the parameter itself, and rejects a value in the
  /// operator's configuration.
  package func isFixed(in version: DCOSVersion) -> Bool {
    switch origin.chosen(for: version) {
    case .fixed, .fixedBy: true
    default: false
    }
  }

  /// Returns true if this DC/OS version has no default for the parameter, so the operator must set
  /// it whenever DC/OS reads it.
  package func isRequired(in version: DCOSVersion) -> Bool {
    if case .required = origin.chosen(for: version) { return true }
    return false
  }

  /// Returns the default value in this DC/OS version, or nil if there is none or it is computed.
  package func defaultValue(in version: DCOSVersion) -> String? {
    switch origin.chosen(for: version) {
    case .preset(let text), .fixed(let text): text
    case .fixedIf(_, _, _, .preset(let text)): text
    default: nil
    }
  }
}

/// Specifies where the value of a DC/OS parameter comes from.
indirect enum GenconfOrigin: Sendable {
  /// The operator's DC/OS configuration must set the parameter.
  case required
  /// The operator's DC/OS configuration may set the parameter, and this constant is the default.
  case preset(String)
  /// The operator's DC/OS configuration may set the parameter, and the formula computes its
  /// default.
  case computed(GenconfFormula)
  /// The parameter always has this value, and setting it in the operator's configuration is an
  /// error.
  case fixed(String)
  /// The formula always computes the parameter, and setting it in the operator's configuration is
  /// an error.
  case fixedBy(GenconfFormula)
  /// If the named parameter has the given value, the formula computes this parameter, and the
  /// operator must not set it. Otherwise, the last associated value says where this parameter's
  /// value comes from.
  case fixedIf(String, is: String, GenconfFormula, GenconfOrigin)
  /// Where the parameter's value comes from depends on the DC/OS version. The first version range
  /// that contains the version applies.
  case varying([(GenconfSpan, GenconfOrigin)])

  func chosen(for version: DCOSVersion) -> GenconfOrigin {
    guard case .varying(let choices) = self else { return self }
    return choices.first { $0.0.contains(version) }?.1 ?? .required
  }
}

/// Specifies when DC/OS reads and validates a parameter.
indirect enum GenconfUse: Sendable {
  case always
  /// DC/OS reads the parameter only to compute another parameter.
  case indirectly
  /// DC/OS never reads the parameter on premises, because only cloud templates use it.
  case never
  /// DC/OS reads the parameter if all the conditions in at least one of the lists are met.
  case when([[GenconfSwitch]])
  /// Only DC/OS's SSH installer reads the parameter.
  case ssh
  /// Whether DC/OS reads the parameter depends on its version. The first version range that
  /// contains the version applies.
  case varying([(GenconfSpan, GenconfUse)])

  func chosen(for version: DCOSVersion) -> GenconfUse {
    guard case .varying(let choices) = self else { return self }
    return choices.first { $0.0.contains(version) }?.1 ?? .indirectly
  }

  static func when(_ name: String, is value: String) -> GenconfUse {
    .when([[GenconfSwitch(name: name, value: value)]])
  }

  static func when(_ name: String, is value: String, and other: String, is second: String)
    -> GenconfUse
  {
    .when([[GenconfSwitch(name: name, value: value), GenconfSwitch(name: other, value: second)]])
  }

  static func when(_ name: String, among values: [String]) -> GenconfUse {
    .when(values.map { [GenconfSwitch(name: name, value: $0)] })
  }
}

/// Represents the condition that a parameter has a certain value, which makes DC/OS read other
/// parameters.
struct GenconfSwitch: Hashable, Sendable {
  var name: String
  var value: String
}

/// Computes the value of a DC/OS parameter from other parameters.
struct GenconfFormula: Sendable {
  struct Inputs {
    var values: [String: String]
    var files: GenconfContents
    var version: DCOSVersion

    subscript(name: String) -> String { values[name] ?? "" }
  }

  let inputs: [String]
  let compute: @Sendable (Inputs) throws(GenconfError) -> String

  init(
    _ inputs: [String],
    _ compute: @escaping @Sendable (Inputs) throws(GenconfError) -> String
  ) {
    self.inputs = inputs
    self.compute = compute
  }

  /// Creates a formula that only declares which parameters it depends on. Its result is an empty
  /// string, because no validation rule depends on the real value.
  static func derived(from inputs: String...) -> GenconfFormula {
    GenconfFormula(inputs) { (_: Inputs) throws(GenconfError) in "" }
  }

  /// Creates a formula that returns the value of another parameter.
  static func copy(of name: String) -> GenconfFormula {
    GenconfFormula([name]) { (inputs: Inputs) throws(GenconfError) in inputs[name] }
  }

  /// Creates a formula that returns `true` if the named parameter is not empty, and `false`
  /// otherwise.
  static func isGiven(_ name: String) -> GenconfFormula {
    GenconfFormula([name]) { (inputs: Inputs) throws(GenconfError) in
      inputs[name].isEmpty ? "false" : "true"
    }
  }
}
