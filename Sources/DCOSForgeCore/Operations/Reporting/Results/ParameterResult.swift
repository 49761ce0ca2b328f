import ForgeDCOS
package import ForgeGenconf
import ForgeModel

package struct ParameterResult: PrintedResult {
  private let parameter: GenconfParameter

  package init(_ parameter: GenconfParameter) { self.parameter = parameter }

  package var lines: [String] {
    var lines = ["\(parameter.name): \(parameter.meaning)", ""]
    lines.append("  type      \(parameter.kind.rawValue)")
    if !parameter.ruleText.isEmpty { lines.append("  rule      \(parameter.ruleText)") }
    lines += defaultDescriptions.enumerated().map { index, defaultDescription in
      (index == 0 ? "  value     " : "            ") + defaultDescription
    }
    lines.append("  versions  \(parameter.span)")
    if !parameter.meaning.isEmpty { lines.append("  change    \(change)") }
    if !parameter.advice.isEmpty { lines.append("  advice    \(parameter.advice)") }
    return lines
  }

  package var record: ParameterRecord {
    ParameterRecord(
      parameter: parameter.name, meaning: parameter.meaning, type: parameter.kind.rawValue,
      rule: parameter.ruleText.isEmpty ? nil : parameter.ruleText, values: defaultDescriptions,
      releases: parameter.span.description, change: change,
      advice: parameter.advice.isEmpty ? nil : parameter.advice)
  }

  /// The row of the Markdown table in the parameter reference.
  var row: String {
    let cells = ["`\(parameter.name)`", parameter.meaning, parameter.span.description]
    return "| "
      + cells.map { $0.isEmpty ? "–" : $0.replacing("|", with: "\\|") }
      .joined(separator: " | ") + " |"
  }

  /// The default value, for each DC/OS release series if they differ.
  private var defaultDescriptions: [String] {
    var found: [(text: String, from: String)] = []
    for version in DCOSVersion.newest where parameter.span.contains(version) {
      let text = defaultDescription(in: version)
      if found.last?.text != text { found.append((text, "\(version.major).\(version.minor)")) }
    }
    guard found.count > 1 else { return found.map(\.text) }
    return found.map { "from \($0.from): \($0.text)" }
  }

  private var change: String {
    switch ParameterChange.of(parameter.name) {
    case .documented: "in place"
    case .risky(let reason): "in place with --accept-risk: \(reason)"
    case .newNodesOnly(let reason): "on new nodes only: \(reason)"
    case .forbidden(let reason): "never on a running cluster: \(reason)"
    }
  }

  private func defaultDescription(in version: DCOSVersion) -> String {
    if parameter.isFixed(in: version) { return "computed by DC/OS; setting it is an error" }
    if parameter.isRequired(in: version) { return "required when DC/OS uses it" }
    switch parameter.defaultValue(in: version) {
    case nil: return "computed by default"
    case ""?: return "none by default"
    case let text?: return "\(text) by default"
    }
  }
}
