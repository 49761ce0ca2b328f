import ArgumentParser
import ForgeConfiguration
import ForgeEvents
import ForgeGenconf
import ForgeModel
import ForgeReporting
import ForgeSimulation
import ForgeState
import FoundationEssentials

/// What a shell offers for a value.
///
/// The cluster file at hand is read, and for runs the journal: no hypervisor, no node. What cannot
/// be read offers nothing and says nothing.
enum Candidates {
  /// Nodes of the cluster, also as further members of a node set such as `lxzk01,`.
  static let nodes = CompletionKind.custom { words, _, typed in
    guard let cluster = cluster(words) else { return [] }
    let set = typed.lastIndex(of: ",").map { String(typed[...$0]) } ?? ""
    return cluster.nodes.map { set + $0.name.description }
  }

  /// Nodes, or what `rehearse` can do to one, by the cluster's own names.
  static let faults = CompletionKind.custom { words, _, _ in
    let names = cluster(words)?.nodes.map(\.name.description) ?? []
    return FaultSyntax.patterns.flatMap { pattern in
      pattern.contains("NODE") ? names.map { pattern.replacing("NODE", with: $0) } : [pattern]
    }
  }

  /// The numbers of the runs that the cluster's journal has.
  static let runs = CompletionKind.custom { words, _, _ in
    guard let name = cluster(words)?.name,
      let root = try? StateDirectory.defaultRoot(environment: ProcessInfo.processInfo.environment),
      let history = try? StateDirectory(root: root, cluster: name).history()
    else { return [] }
    return history.runs.map { String($0.number) }
  }

  /// Parameters of DC/OS and the IDs that commands print.
  static let subjects = CompletionKind.custom { _, _, _ in
    GenconfParameters.all.map(\.name) + Glossary.ids
  }

  static let clusterFile = CompletionKind.file(extensions: ["yaml", "yml"])

  /// The cluster that the words of a command line name.
  private static func cluster(_ words: [String]) -> ClusterSpec? {
    let environment = ProcessInfo.processInfo.environment
    let path = file(in: words) ?? environment[ClusterFileInput.variable]
    // Standard input is the terminal on which somebody types.
    guard path != "-",
      let input = try? ClusterFileInput.load(path: file(in: words), environment: environment)
    else { return nil }
    return input.reading(environment: environment).cluster
  }

  /// The value of `-c`; shells hand words over as they were typed, with quotes.
  private static func file(in line: [String]) -> String? {
    let words = Array(line.prefix { $0 != "--" })
    // There the long option is another.
    let options = words.dropFirst().first == "ssh" ? ["-c"] : ["-c", "--config"]
    let text: String
    if let joined = words.last(where: { $0.hasPrefix("--config=") }) {
      text = String(joined.dropFirst("--config=".count))
    } else {
      guard let index = words.lastIndex(where: options.contains), index + 1 < words.count else {
        return nil
      }
      text = words[index + 1]
    }
    let plain = text.filter { !"'\"\\".contains($0) }
    guard plain.hasPrefix("~/"), let home = ProcessInfo.processInfo.environment["HOME"] else {
      return plain.isEmpty ? nil : plain
    }
    return home + plain.dropFirst()
  }
}
