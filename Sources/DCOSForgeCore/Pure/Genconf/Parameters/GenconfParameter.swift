package import ForgeModel

/// A parameter of DC/OS's config.yaml. The sources are `gen/calc.py`, `gen/dcos-config.yaml`,
/// `gen/build_deploy/bash.py` and `ssh/validate.py` at the tags 1.11.0 to 2.2.1 of `dcos/dcos`.
package struct GenconfParameter: Sendable {
  package enum Kind: String, Sendable {
    case text
    case boolean
    case integer
    /// A list of strings.
    case list
    case dictionary
    /// A number followed by a Mesos time unit, such as `24hrs`.
    case duration
    /// A path on the node.
    case path
    /// A file next to config.yaml.
    case file
    /// An IP address or a subnet.
    case address
  }

  package let name: String
  package let kind: Kind
  package let span: GenconfSpan
  let origin: GenconfOrigin
  let use: GenconfUse
  let rule: GenconfRule
  /// The description for the reference page and for messages.
  package let meaning: String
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

  init(
    _ name: String, _ kind: Kind, _ origin: GenconfOrigin, in span: GenconfSpan = .all,
    rule: GenconfRule = .none, _ meaning: String = "", _ advice: String = ""
  ) {
    self.init(name, kind, origin, .always, in: span, rule: rule, meaning, advice)
  }

  package var ruleText: String { rule.text }

  /// Returns whether this version sets the parameter itself and rejects the operator's value.
  package func isFixed(in version: DCOSVersion) -> Bool {
    switch origin.chosen(for: version) {
    case .fixed, .fixedBy: true
    default: false
    }
  }

  package func isRequired(in version: DCOSVersion) -> Bool {
    if case .required = origin.chosen(for: version) { return true }
    return false
  }

  /// Returns the default in this version, or nil if there is none or it is computed.
  package func defaultValue(in version: DCOSVersion) -> String? {
    switch origin.chosen(for: version) {
    case .preset(let text), .fixed(let text): text
    case .fixedIf(_, _, _, .preset(let text)): text
    default: nil
    }
  }
}

/// The source of a DC/OS parameter's value.
indirect enum GenconfOrigin: Sendable {
  case required
  case preset(String)
  case computed(GenconfFormula)
  /// A constant that the operator must not set.
  case fixed(String)
  /// A computed value that the operator must not set.
  case fixedBy(GenconfFormula)
  /// Like `fixedBy` if the named parameter has the value `is`. Otherwise the nested origin applies.
  case fixedIf(String, is: String, GenconfFormula, GenconfOrigin)
  /// An origin that depends on the DC/OS version. The first matching version range applies.
  case varying([(GenconfSpan, GenconfOrigin)])

  func chosen(for version: DCOSVersion) -> GenconfOrigin {
    guard case .varying(let choices) = self else { return self }
    return choices.first { $0.0.contains(version) }?.1 ?? .required
  }
}

/// The condition under which DC/OS reads and validates a parameter.
indirect enum GenconfUse: Sendable {
  case always
  /// A parameter that is read only to compute another.
  case indirectly
  /// A parameter that only cloud templates read.
  case never
  /// A parameter that is read if all the conditions in at least one list are met.
  case when([[GenconfSwitch]])
  /// A parameter that only DC/OS's SSH installer reads.
  case ssh
  /// A condition that depends on the DC/OS version. The first matching version range applies.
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

/// A value of one parameter that makes DC/OS read others.
struct GenconfSwitch: Hashable, Sendable {
  var name: String
  var value: String
}

/// The computation of a DC/OS parameter from others.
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

  /// Returns a formula that only declares its inputs, because no rule depends on its real value.
  static func derived(from inputs: String...) -> GenconfFormula {
    GenconfFormula(inputs) { (_: Inputs) throws(GenconfError) in "" }
  }

  static func copy(of name: String) -> GenconfFormula {
    GenconfFormula([name]) { (inputs: Inputs) throws(GenconfError) in inputs[name] }
  }

  static func isGiven(_ name: String) -> GenconfFormula {
    GenconfFormula([name]) { (inputs: Inputs) throws(GenconfError) in
      inputs[name].isEmpty ? "false" : "true"
    }
  }
}
