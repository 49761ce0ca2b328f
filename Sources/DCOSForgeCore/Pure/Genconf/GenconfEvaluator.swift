package import ForgeModel
import ForgeSupport

/// A prediction of how a DC/OS version validates a config.yaml, without running the installer. It
/// follows `dcos_installer/config.py`, `gen/__init__.py`, `gen/internals.py` and `gen/calc.py` at
/// the tags 1.11.0 to 2.2.1 of `dcos/dcos`.
package struct GenconfEvaluator: Sendable {
  package let version: DCOSVersion
  /// The version that the nodes run before an upgrade.
  private let installed: DCOSVersion?
  private let parameters: [GenconfParameter]
  private let known: Set<String>

  /// Creates an evaluator for `version`. For an upgrade from `installed`, it also reports the
  /// parameters that only the installed version reads.
  package init(version: DCOSVersion, installed: DCOSVersion? = nil) {
    self.version = version
    self.installed = installed
    self.parameters = GenconfParameters.known(in: version)
    self.known = Set(parameters.map(\.name))
  }

  /// Returns DC/OS's verdict and dcosforge's own findings, except those with `silenced` IDs.
  /// `isSSH` adds the rules of DC/OS's SSH installer, which was removed in 2.0. Positions name
  /// `file`, and point into `written`, the operator's text before dcosforge completed it, if given.
  package func evaluate(
    config: [UInt8], file: String, files: GenconfContents, isSSH: Bool = false,
    cluster: ClusterSpec? = nil, silenced: Set<String> = [], written: [UInt8]? = nil
  ) -> GenconfEvaluation {
    var document: PythonYAML.Document
    do throws(PythonYAML.Failure) {
      document = try PythonYAML.load(config, file: file, version: version)
    } catch { return unreadable(error, config: config, file: file) }
    guard case .dictionary(let pairs) = document.value else {
      return crash(
        at: SourcePosition(file: file, line: 1, column: 1), "must be a mapping of parameters",
        fix: "write one `name: value` line per parameter, with a space after the colon")
    }
    if let written, let own = try? PythonYAML.load(written, file: file, version: version) {
      document = own
    }
    let texts = GenconfTexts(pairs)
    let ignored = texts.names.filter { !known.contains($0) }.sorted()
    var evaluation: GenconfEvaluation
    var values: [String: String] = [:]
    var causes = GenconfCauses(version: version, document: document, values: [:])
    if !texts.faults.isEmpty {
      let crashes = texts.faults.prefix(GenconfReview.maximumFindingsPerID).map {
        crash(at: document.place(of: $0.key), $0.message, of: $0.key.excerpt, fix: $0.fix)
      }
      evaluation = crashes[0]
      evaluation.findings = crashes.flatMap(\.findings)
    } else {
      var resolver = GenconfResolver(
        parameters: parameters, given: texts.texts, files: files, version: version,
        isSSH: isSSH && !GenconfSpan.v2_0.contains(version))
      let outcome = resolver.resolve()
      causes = GenconfCauses(version: version, document: document, values: outcome.values)
      evaluation = answer(to: outcome, causes)
      if !evaluation.hasCrashed { values = outcome.values }
    }
    evaluation.ignoredKeys = ignored
    let review = GenconfReview(
      version: version, installed: installed, document: document, given: texts.texts,
      values: values,
      reported: Set(evaluation.reportedParameters), contents: files, cluster: cluster,
      causes: causes, isSSH: isSSH)
    evaluation.findings += review.findings().filter { !silenced.contains($0.id) }
    return evaluation
  }

  // MARK: DC/OS's own findings

  private func unreadable(_ failure: PythonYAML.Failure, config: [UInt8], file: String)
    -> GenconfEvaluation
  {
    guard !failure.isOwnLimit else {
      let finding = GenconfFinding(
        id: "yaml-limit", position: failure.position,
        message: "exceeds a limit of dcosforge, not of DC/OS: \(failure.message)",
        fix: "make the file smaller", source: .dcosforge)
      return GenconfEvaluation(
        verdict: nil, hasCrashed: false, reportedParameters: [], ignoredKeys: [],
        findings: [finding])
    }
    let hasNonASCIIBytes = config.contains { $0 >= 0x80 }
    let finding = GenconfFinding(
      id: failure.isCrash ? "generator-crash" : "invalid-yaml", position: failure.position,
      message: failure.message, fix: failure.fix,
      source: .dcos)
    var evaluation = GenconfEvaluation(
      verdict: .rejected, hasCrashed: failure.isCrash,
      reportedParameters: failure.isCrash && !hasNonASCIIBytes ? [] : [""], ignoredKeys: [],
      findings: [finding])
    guard hasNonASCIIBytes else { return evaluation }
    let readable = config.map { $0 >= 0x80 ? UInt8(ascii: "?") : $0 }
    if let document = try? PythonYAML.load(readable, file: file, version: version),
      case .dictionary(let pairs) = document.value
    {
      evaluation.ignoredKeys = GenconfTexts(pairs).names.filter { !known.contains($0) }.sorted()
    }
    return evaluation
  }

  private func crash(
    at position: SourcePosition?, _ message: String, of parameter: String = "", fix: String = ""
  ) -> GenconfEvaluation {
    let finding = GenconfFinding(
      id: "generator-crash", parameter: parameter, position: position, message: message, fix: fix,
      source: .dcos)
    return GenconfEvaluation(
      verdict: .rejected, hasCrashed: true, reportedParameters: [], ignoredKeys: [],
      findings: [finding])
  }

  private func answer(to outcome: GenconfResolver.Outcome, _ causes: GenconfCauses)
    -> GenconfEvaluation
  {
    if let (name, message, fix) = outcome.crash {
      return crash(at: causes.place(of: name), message, of: causes.key(for: name), fix: fix)
    }
    let names = Set(outcome.reports.keys).union(outcome.missing).sorted()
    let written = causes.document.keys
    let findings = names.compactMap { name -> GenconfFinding? in
      guard let report = outcome.reports[name] else { return missing(name, causes) }
      // When several parameters conflict, report only those that the operator wrote. The others
      // have DC/OS's default values.
      let isImplicitDefault = written[name] == nil && report.shared.contains { written[$0] != nil }
      return isImplicitDefault ? nil : finding(report, of: name, causes)
    }
    return GenconfEvaluation(
      verdict: names.isEmpty ? .accepted : .rejected, hasCrashed: false,
      reportedParameters: names, ignoredKeys: [], findings: findings)
  }

  private func missing(_ name: String, _ causes: GenconfCauses) -> GenconfFinding {
    let parameter = GenconfParameters.named(name)
    let reason = causes.reason(for: name)
    let advice = parameter?.advice ?? ""
    return GenconfFinding(
      id: "missing-parameter", parameter: name, position: causes.place(of: name),
      message: reason.isEmpty ? "required but not set" : "required with \(reason), but not set",
      fix: advice.isEmpty ? parameter?.meaning ?? "" : advice, source: .dcos)
  }

  /// Returns a validation error as a finding on the key that the operator writes in the file.
  private func finding(
    _ report: GenconfResolver.Report, of name: String, _ causes: GenconfCauses
  ) -> GenconfFinding {
    let parameter = GenconfParameters.named(name)
    let rule = parameter?.ruleText ?? ""
    var fix = report.fix
    if fix.isEmpty, report.id == "invalid-value", !rule.isEmpty {
      fix = report.message.contains(rule) ? "" : rule
    } else if fix.isEmpty, report.id != "conflicting-values" {
      fix = parameter?.advice ?? ""
    }
    return GenconfFinding(
      id: report.id, parameter: causes.key(for: name), position: causes.place(of: name),
      message: report.message, fix: fix, source: .dcos)
  }
}

/// The values of config.yaml, converted to strings as DC/OS's installer does.
struct GenconfTexts {
  /// The values by name. A parameter may be missing if any value failed to convert.
  private(set) var texts: [String: String] = [:]
  /// Every top-level key, including those that YAML does not read as strings.
  private(set) var names: [String] = []
  /// The keys and values that would crash the installer with a traceback.
  private(set) var faults: [(key: String, message: String, fix: String)] = []

  init(_ pairs: [PythonPair]) {
    for pair in pairs {
      guard case .string(let name) = pair.key else {
        names.append(pair.key.shown)
        faults.append(
          (
            pair.key.shown, "YAML reads the key as \(pair.key.kindName), not as a string",
            "quote it"
          ))
        continue
      }
      names.append(name)
      texts[name] = Self.text(of: pair.value)
      guard texts[name] == nil else { continue }
      if case .none = pair.value {
        faults.append((name, "has no value", "set a value, or remove the key"))
      } else {
        let message = "YAML reads the value as \(pair.value.kindName), which the installer rejects"
        faults.append((name, message, "quote it"))
      }
    }
  }

  private static func text(of value: PythonValue) -> String? {
    switch value {
    case .string(let text): text
    case .bool, .integer, .list, .dictionary: PythonJSON.dump(value)
    case .none, .float, .opaque: nil
    }
  }
}
