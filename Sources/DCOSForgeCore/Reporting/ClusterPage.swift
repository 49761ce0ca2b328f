package import ForgeRedaction
import ForgeDCOS
import ForgeEvents
import ForgeHealth
package import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

/// A cluster on one page for a browser: what it is, how it is, how its last run went.
///
/// The page loads nothing, runs nothing, and holds no secrets.
package struct ClusterPage: Sendable {
  let spec: ClusterSpec
  let diagnosis: Diagnosis
  let history: RunHistory
  private let time: Int64
  private let secrets: Redaction

  /// `time` is when the cluster was read, in milliseconds since 1970-01-01 00:00 UTC.
  package init(
    _ spec: ClusterSpec, _ diagnosis: Diagnosis, _ history: RunHistory, at time: Int64,
    without secrets: Redaction
  ) {
    self.spec = spec
    self.diagnosis = diagnosis
    self.history = history
    self.time = time
    self.secrets = secrets
  }

  /// The whole page.
  package var document: String {
    let head = HTML.tag(
      "head", [:],
      [
        HTML.tag("meta", ["charset": "utf-8"]),
        HTML.tag(
          "meta",
          ["http-equiv": "Content-Security-Policy", "content": text(PageStyle.policy)]),
        HTML.tag("meta", ["name": "viewport", "content": "width=device-width, initial-scale=1"]),
        HTML.tag("title", [:], [text("\(spec.name) is \(diagnosis.health.verdict.rawValue)")]),
        HTML.tag("style", [:], [HTML(style: PageStyle.sheet)]),
      ])
    let body = HTML.tag("body", [:], [HTML.tag("main", [:], [opening] + sections), closing])
    return "<!doctype html>\n" + HTML.tag("html", ["lang": "en"], [head, body]).markup + "\n"
  }

  /// Writes the page with mode 0600; a file that is there is replaced once it is whole.
  ///
  /// Gives the path. Throws category `configuration`.
  package func write(to path: String) throws(ForgeError) -> String {
    let file = try WholeFile(at: path)
    try file.write(Array(document.utf8))
    try file.finish(mode: 0o600)
    return path
  }

  private var sections: [HTML] { cause + [nodes, checks] + run }

  /// A text from anywhere.
  func text(_ text: String) -> HTML { HTML(text, without: secrets) }

  func section(_ title: HTML, _ content: [HTML]) -> HTML {
    HTML.tag("section", [:], [HTML.tag("h2", [:], [title])] + content)
  }

  /// A table whose columns of numbers are aligned on the right; its part of the page scrolls.
  func table(_ header: [HTML], numbers: Range<Int> = 0..<0, _ rows: [[HTML]]) -> HTML {
    func row(_ name: StaticString, _ cells: [HTML]) -> HTML {
      HTML.tag(
        "tr", [:],
        cells.enumerated().map { column, cell in
          HTML.tag(name, numbers.contains(column) ? ["class": "number"] : [:], [cell])
        })
    }
    let table = HTML.tag(
      "table", [:],
      [
        HTML.tag("thead", [:], [row("th", header)]),
        HTML.tag("tbody", [:], rows.map { row("td", $0) }),
      ])
    return scrolling(table)
  }

  /// The keyboard can scroll it, too.
  func scrolling(_ content: HTML) -> HTML {
    HTML.tag("div", ["class": "scroll", "tabindex": "0"], [content])
  }

  func details(_ title: HTML, _ content: [HTML]) -> HTML {
    HTML.tag("details", [:], [HTML.tag("summary", [:], [title])] + content)
  }

  private var opening: HTML {
    let verdict = diagnosis.health.verdict
    let kind: HTML =
      switch verdict {
      case .healthy: "verdict ok"
      case .degraded: "verdict warn"
      case .down: "verdict fail"
      case .unknown: "verdict unknown"
      }
    return HTML.tag(
      "header", [:],
      [
        HTML.tag(
          "h1", [:],
          [text(spec.name), HTML.tag("span", ["class": kind], [text(verdict.rawValue)])]),
        HTML.tag(
          "p", ["class": "quiet"],
          [
            text(
              "DC/OS \(spec.dcos.version) on \(spec.nodes.count.of("node")), read "
                + "\(HistoryText.time(time)) UTC")
          ]),
      ])
  }

  private var closing: HTML {
    HTML.tag(
      "footer", [:],
      [
        text("Written by dcosforge \(ToolVersion.number). "),
        HTML.tag("code", [:], ["dcosforge report"]),
        " reads the cluster again.",
      ])
  }

  /// Where to look first, what proves it, and what to do.
  private var cause: [HTML] {
    guard let cause = diagnosis.health.firstCause else { return [] }
    var facts: [(HTML, HTML)] = []
    if let fault = diagnosis.fault {
      facts = [
        ("Known fault", text("\(fault.title) (\(fault.id))")), ("Why", text(fault.cause)),
        ("Fix", text(fault.fix)),
      ]
    }
    let next = DiagnosisText(spec, diagnosis).next(cause)
    facts.append(("Next", HTML.tag("code", [:], [text(next)])))
    let proof = diagnosis.journal.map { "\($0.unit): \($0.message)" } + diagnosis.console
    var content = [
      HTML.tag("h3", [:], [text(cause.description)]),
      HTML.tag("p", [:], [text(diagnosis.health[cause]?.evidence ?? "")]),
      HTML.tag(
        "dl", [:], facts.flatMap { [HTML.tag("dt", [:], [$0]), HTML.tag("dd", [:], [$1])] }),
    ]
    if !proof.isEmpty {
      content.append(HTML.tag("pre", [:], [text(proof.joined(separator: "\n"))]))
    }
    return [section("Look here first", [HTML.tag("div", ["class": "cause"], content)])]
  }
}
