import ArgumentParser
import ForgeConfiguration
import ForgeEvents
import ForgeFiles
import ForgeGenconf
import ForgeModel
import ForgeReporting
import ForgeWorld
import FoundationEssentials

/// The shell completions for option and argument values. They never contact a hypervisor or a node,
/// and print no error if a file cannot be read.
enum Completions {
  /// The node names, also after a comma in a list such as `lxzk01,lxzk02`.
  static let nodes = CompletionKind.custom { words, _, typed in
    guard let cluster = cluster(words) else { return [] }
    let set = typed.lastIndex(of: ",").map { String(typed[...$0]) } ?? ""
    return cluster.nodes.map { set + $0.name.description }
  }

  static let faults = CompletionKind.custom { words, _, _ in
    let names = cluster(words)?.nodes.map(\.name.description) ?? []
    return FaultSyntax.patterns.flatMap { pattern in
      pattern.contains("NODE") ? names.map { pattern.replacing("NODE", with: $0) } : [pattern]
    }
  }

  static let runs = CompletionKind.custom { words, _, _ in
    guard let name = cluster(words)?.name,
      let root = try? StateDirectory.defaultRoot(environment: ProcessInfo.processInfo.environment),
      let history = try? StateDirectory(root: root, cluster: name).history()
    else { return [] }
    return history.runs.map { String($0.number) }
  }

  static let subjects = CompletionKind.custom { _, _, _ in
    GenconfParameters.all.map(\.name) + Glossary.ids
  }

  static let clusterFile = CompletionKind.file(extensions: ["yaml", "yml"])

  private static func cluster(_ words: [String]) -> ClusterSpec? {
    let environment = ProcessInfo.processInfo.environment
    let path = file(in: words) ?? environment[ClusterFileInput.variable]
    // Do not read the cluster file from standard input, which is the terminal that the user is
    // typing in.
    guard path != "-",
      let input = try? ClusterFileInput.load(path: file(in: words), environment: environment)
    else { return nil }
    return input.reading(environment: environment).cluster
  }

  /// Returns the value of `-c` or `--config`. Quotes are removed and `~/` is expanded, because
  /// shells pass the words exactly as they were typed.
  private static func file(in line: [String]) -> String? {
    let words = Array(line.prefix { $0 != "--" })
    // For `dcosforge ssh`, `--config` is an unrelated flag.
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
