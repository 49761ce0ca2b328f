package import ForgeHealth

/// The IDs that commands print, for `explain`. An ID may have meanings of several kinds.
package enum Glossary {
  package struct Term: Encodable, Sendable {
    package var id: String
    package var kind: String
    package var meaning: String

    package var line: String { "\(id) (\(kind)): \(meaning)" }
  }

  struct Section {
    let kind: String
    let rows: [(ids: [String], meaning: String)]

    /// Parses lines of the form `ID, ID: meaning`.
    init(_ kind: String, _ lines: String) {
      self.kind = kind
      rows = lines.split(separator: "\n").map { line in
        let ids = line.prefix { $0 != ":" }
        return (ids.split(separator: ", ").map(String.init), String(line.dropFirst(ids.count + 2)))
      }
    }

    var terms: [Term] {
      rows.flatMap { row in row.ids.map { Term(id: $0, kind: kind, meaning: row.meaning) } }
    }
  }

  private static let all = [
    problems, resolutions, codes, components, steps, stages, losses, doctor, actions, errors,
    warnings, genconf,
  ].flatMap(\.terms)

  /// The known fault that `diagnose` reports for each problem that `repair` lists under another ID.
  private static let aliases = [
    "machine-stopped": "machine-off", "machine-missing": "machine-gone",
    "half-installed": "leftovers", "foreign-object": "machine-foreign",
  ]

  package static var ids: [String] { Set(all.map(\.id) + KnownFaults.all.map(\.id)).sorted() }

  package static func terms(_ id: String) -> [Term] { all.filter { $0.id == id } }

  package static func fault(_ id: String) -> KnownFault? { KnownFaults.named(aliases[id] ?? id) }
}
