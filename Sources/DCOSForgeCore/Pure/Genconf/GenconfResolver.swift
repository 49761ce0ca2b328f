import ForgeModel

/// A resolver of parameters that follows `gen/internals.py`, which all supported versions share. It
/// resolves only those that the templates use with the chosen settings, each at most once, and
/// silently skips those that depend on a rejected value.
struct GenconfResolver {
  struct Outcome {
    var reports: [String: Report] = [:]
    var missing: Set<String> = []
    /// The first error that would crash the installer.
    var crash: (parameter: String, message: String, fix: String)?
    var values: [String: String] = [:]
  }

  struct Report: Hashable {
    var id: String
    var message: String
    var fix: String
    /// The parameters involved, if the error is a conflict between values.
    var shared: [String] = []
  }

  private enum State {
    case value(String)
    case failed
  }

  let version: DCOSVersion
  let isSSH: Bool
  let files: GenconfContents
  let given: [String: String]
  private let parameters: [String: GenconfParameter]
  private var states: [String: State] = [:]
  private var outcome = Outcome()
  /// The parameters that the file sets although DC/OS does not allow it.
  private var fixedNames: Set<String> = []

  init(
    parameters: [GenconfParameter], given: [String: String], files: GenconfContents,
    version: DCOSVersion, isSSH: Bool
  ) {
    self.parameters = Dictionary(parameters.map { ($0.name, $0) }) { first, _ in first }
    self.given = given
    self.files = files
    self.version = version
    self.isSSH = isSSH
  }

  mutating func resolve() -> Outcome {
    do throws(GenconfError) {
      for name in parameters.keys.sorted() {
        guard let parameter = parameters[name] else { continue }
        try visit(parameter)
      }
      try checkCombinations()
    } catch {
      if outcome.crash == nil, case .crash(let message, let fix) = error {
        outcome.crash = ("", message, fix)
      }
    }
    for case (let name, .value(let value)) in states { outcome.values[name] = value }
    return outcome
  }

  private mutating func visit(_ parameter: GenconfParameter) throws(GenconfError) {
    switch parameter.use.chosen(for: version) {
    case .always: try resolveIfNeeded(parameter.name)
    case .ssh where isSSH: try resolveIfNeeded(parameter.name)
    case .when(let alternatives):
      if isSSH, parameter.name == "master_list" { try resolveIfNeeded(parameter.name) }
      for path in alternatives where try areConditionsMet(path) {
        try resolveIfNeeded(parameter.name)
      }
    case .indirectly, .never, .ssh, .varying: return
    }
  }

  private mutating func areConditionsMet(_ path: [GenconfSwitch]) throws(GenconfError) -> Bool {
    for condition in path {
      try resolveIfNeeded(condition.name)
      guard case .value(condition.value)? = states[condition.name] else { return false }
    }
    return true
  }

  /// Records a parameter's value or failure. Throws only if the installer would crash.
  private mutating func resolveIfNeeded(_ name: String) throws(GenconfError) {
    guard states[name] == nil else { return }
    do throws(GenconfError) {
      let value = try calculate(name)
      states[name] = .value(value)
    } catch {
      states[name] = .failed
      switch error {
      case .rejected(let message, let fix): report(name, given: message, fix)
      case .skipped: break
      case .crash(let message, let fix):
        if outcome.crash == nil { outcome.crash = (name, message, fix) }
        throw error
      }
    }
  }

  private mutating func report(_ name: String, given message: String, _ fix: String) {
    let isFixed = given[name] != nil && fixedNames.contains(name)
    outcome.reports[name] = Report(
      id: isFixed ? "fixed-parameter" : "invalid-value", message: message, fix: fix)
  }

  private mutating func value(of name: String) throws(GenconfError) -> String {
    try resolveIfNeeded(name)
    guard case .value(let value)? = states[name] else { throw .skipped }
    return value
  }

  private mutating func calculate(_ name: String) throws(GenconfError) -> String {
    let parameter = parameters[name]
    var origin = parameter?.origin.chosen(for: version) ?? .required
    if case .fixedIf(let other, let wanted, let formula, let otherwise) = origin {
      origin = try value(of: other) == wanted ? .fixedBy(formula) : otherwise
    }
    if let text = given[name] {
      switch origin {
      case .fixedBy(let formula):
        for input in formula.inputs { try resolveIfNeeded(input) }
        fixedNames.insert(name)
        throw .rejected("computed by DC/OS; remove it from the file")
      case .fixed:
        fixedNames.insert(name)
        throw .rejected("set by DC/OS itself; remove it from the file")
      default: break
      }
      try check(text, parameter)
      return text
    }
    let text: String
    switch origin {
    case .preset(let preset), .fixed(let preset): text = preset
    case .computed(let formula), .fixedBy(let formula): text = try compute(formula)
    case .required, .fixedIf, .varying:
      outcome.missing.insert(name)
      throw .skipped
    }
    try check(text, parameter)
    return text
  }

  private func check(_ text: String, _ parameter: GenconfParameter?) throws(GenconfError) {
    try parameter?.rule.check(text, GenconfRule.Setting(version: version, contents: files))
  }

  private mutating func compute(_ formula: GenconfFormula) throws(GenconfError) -> String {
    for input in formula.inputs { try resolveIfNeeded(input) }
    var values: [String: String] = [:]
    for input in formula.inputs { values[input] = try value(of: input) }
    return try formula.compute(
      GenconfFormula.Inputs(values: values, files: files, version: version))
  }

  private mutating func checkCombinations() throws(GenconfError) {
    var found: [Report] = []
    for rule in GenconfCrossRule.all
    where rule.span.contains(version) && (isSSH || !rule.isSSH) {
      var values: [String: String] = [:]
      for name in rule.parameters {
        if case .value(let value)? = states[name] { values[name] = value }
      }
      guard values.count == rule.parameters.count else { continue }
      do throws(GenconfError) { try rule.check(values) } catch {
        guard case .rejected(let message, let fix) = error else { throw error }
        found.append(
          Report(
            id: "conflicting-values", message: message, fix: fix, shared: rule.parameters))
      }
    }
    for report in found {
      for name in report.shared where outcome.reports[name] == nil {
        outcome.reports[name] = report
      }
    }
  }
}
