package import ForgeModel
import ForgeSupport
import FoundationEssentials

/// The output of a node script: one JSON object per line, with its kind in the field `record`. It
/// counts as truncated unless it ends with `{"record":"end"}`. Other lines are skipped. Real nodes
/// print records through `lib/prelude.sh`, and the simulation through ``line(_:_:)``.
package struct NodeReport: Sendable {
  private struct Header: Decodable {
    /// The record's kind. It is optional because a thrown decoding error is slower than decoding.
    var record: String?
  }

  /// The number of JSON lines beyond which output counts as truncated. Large nodes print hundreds.
  static let objectLimit = 20_000

  /// The output limit for reports on one node, which have a few hundred records and excerpts.
  static let smallLimit = 1 << 20
  /// The limit for tasks that relay other programs' output, or whose output grows with the cluster.
  /// A Mesos response has 3 to 5 KiB per agent. Parsing this much takes under 100 MiB of memory.
  static let largeLimit = 8 << 20
  /// The limit that allows for a 64 MiB response from Mesos after its quotes are escaped.
  static let listingLimit = 80 << 20

  /// The task's ``NodeTask/action`` and its node, for errors.
  private(set) var action = ""
  private var node = ""
  /// The JSON of the records, by kind.
  private var lines: [String: [Substring]] = [:]
  private var lastKind: String?

  /// Parses a script's result, or throws a `step` error, which is retryable after a signal or
  /// truncated output. `action` names the task in that error, as in "reading facts".
  package init(
    _ result: CommandResult, of action: String, on node: String = ""
  ) throws(ForgeError) {
    guard result.succeeded else {
      throw Self.failure(result, of: action, on: node)
    }
    self.init(reading: result.standardOutput)
    (self.action, self.node) = (action, node)
    guard lastKind == "end" else {
      throw ForgeError(
        .step, "\(action) was interrupted", on: node, observed: Self.tail(result),
        next: [
          .external(.fixNode, "retry; if the problem persists, log in to the node and investigate")
        ],
        disposition: .retry)
    }
  }

  /// Parses whatever records were printed, even if the script failed partway.
  package init(reading output: String) {
    var rest = output[...]
    var objects = 0
    while !rest.isEmpty, objects < Self.objectLimit {
      let line: Substring
      (line, rest) = rest.cut(at: "\n") ?? (rest, "")
      guard line.utf8.first == UInt8(ascii: "{") else { continue }
      objects += 1
      guard let kind = Self.kind(of: line) else { continue }
      lines[kind, default: []].append(line)
      lastKind = kind
    }
  }

  /// Returns a line's kind, which scripts print first, without validating the rest of the line.
  private static func kind(of json: Substring) -> String? {
    if json == #"{"record":"end"}"# { return "end" }
    if let (key, value) = json.cut(at: ":"), key == #"{"record""#,
      let (space, quoted) = value.cut(at: "\""), space.isEmpty,
      let kind = quoted.cut(at: "\"")?.before, kind != "end", kind.cut(at: "\\") == nil,
      json.utf8.last == UInt8(ascii: "}")
    {
      return String(kind)
    }
    return try? ForeignJSON.decode(Header.self, from: Data(json.utf8)).record
  }

  /// Returns the records of one kind in order, skipping any that cannot be decoded.
  package func records<Record: Decodable>(
    _ kind: String, as type: Record.Type = Record.self
  ) -> [Record] {
    lines[kind]?.compactMap { try? ForeignJSON.decode(Record.self, from: Data($0.utf8)) } ?? []
  }

  package func record<Record: Decodable>(
    _ kind: String, as type: Record.Type = Record.self
  ) throws(ForgeError) -> Record {
    guard let record = records(kind, as: type).last else {
      throw ForgeError(
        .step, "\(action) returned no valid \(kind) record", on: node, disposition: .retry)
    }
    return record
  }

  package static func line(_ kind: String, _ record: some Encodable) -> String {
    guard let json = try? record.lineJSON() else { return "" }
    // The `record` field is prepended by hand, because it must come first and sorting the keys
    // would not put it there.
    return #"{"record":"\#(kind)","# + json.dropFirst() + "\n"
  }

  package static let end = "{\"record\":\"end\"}\n"

  package static func failure(
    _ result: CommandResult, of action: String, on node: String = ""
  ) -> ForgeError {
    switch result.status {
    case .exited(let status):
      ForgeError(
        .step, "\(action) failed with status \(status)", on: node, observed: tail(result),
        next: [.external(.fixNode, sudoAdvice(tail(result)))])
    case .signalled(let name):
      ForgeError(
        .step, "\(action) was killed by signal \(name)", on: node, observed: tail(result),
        disposition: .retry)
    }
  }

  package static func sudoAdvice(_ said: String) -> String {
    if said.contains("must have a tty to run sudo") {
      return "add `Defaults:USER !requiretty` to the node's sudoers, or log in as root"
    }
    let isRefused = ["sudo: a password is required", "not in the sudoers file"]
      .contains { said.contains($0) }
    return isRefused ? "add `USER ALL=(ALL) NOPASSWD: ALL` to the node's sudoers" : ""
  }

  package static func tail(_ result: CommandResult, lines limit: Int = 6) -> String {
    ReportText.lines(ReportText.end(of: result.standardError)).suffix(limit)
      .map { $0.shortened(to: 300) }
      .joined(separator: "\n")
  }
}

extension ForgeError {
  package var summaryWithCause: String {
    category == .step && !observed.isEmpty ? "\(summary): \(ReportText.oneLine(observed))" : summary
  }
}
