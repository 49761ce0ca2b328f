/// The rule that a message or a page which names a destructive command says what is lost by it.
enum AdviceRule {
  /// Commands that remove what DC/OS or its tasks need, and that always have a narrower form.
  private static let never = """
    docker (?:system|network|volume) prune|docker image prune (?:-a|--all)|--remove-all-storage\
    |xfs_repair -L|(?:yum|dnf) (?:-y )?autoremove|iptables (?:-F|--flush)\
    |nft flush|dcos marathon (?:app|pod|group) remove|pkgpanda uninstall
    """

  private static let destructive = """
    docker (?:\\w+ )?(?:prune|rmi?|kill)\\b|(?:restart|downgrade) [dD]ocker|--vacuum-\
    |(?:yum|dnf) (?:-y )?(?:remove|erase)|rpm -e|mkfs\\S* -|wipefs|(?:run|with) (?:xfs_repair|fsck)\
    |umount -l|rm -[a-z]*r|dcos service shutdown|dcos node decommission|--wipe|wipe=true\
    |dcos marathon deployment rollback|dcos package uninstall|create (?:a|the|that) pod again\
    |--managed-save|managedsave-remove|--snapshots-metadata|vol-(?:delete|wipe)|pool-delete\
    |reset (?:DOMAIN|CLUSTER-NODE)|firewall-cmd --reload|--now firewalld\
    |qemu-img commit|blockcommit|ip address del|slaves/latest
    """

  private static let announcement = """
    \\b(?:eras(?:es?|ing)|delet(?:es|ing|e it)|discard|loses?|lost|kills|stops? its|empty)\\b
    """

  /// The files whose strings are run or parsed, and not shown as advice.
  private static let exempt = ["/Simulation/", "/ResidentInstance.swift", "/Workload.swift"]

  /// How many lines before or after a command may announce its effect.
  private static let reach = 4

  static func findings(_ repository: Repository) -> [TidyFinding] {
    guard let never = try? Regex(never), let destructive = try? Regex(destructive),
      let announcement = try? Regex(announcement).wordBoundaryKind(.simple)
    else { return [TidyFinding(path: #filePath, line: 1, message: "invalid pattern")] }
    return repository.files.flatMap { file in
      passages(of: file).flatMap { passage in
        let text = passage.map(\.text).joined(separator: " ")
        func findings(_ pattern: Regex<AnyRegexOutput>, _ advice: String) -> [TidyFinding] {
          text.ranges(of: pattern).map { range in
            var offset = text.utf8.distance(from: text.startIndex, to: range.lowerBound)
            let part = passage.first {
              offset -= $0.text.utf8.count + 1
              return offset < 0
            }
            return TidyFinding(
              path: file.path, line: part?.line ?? 1, message: "\(advice) \(text[range])")
          }
        }
        return findings(never, "never advise")
          + findings(destructive, "say what is lost by").filter { finding in
            !passage.filter { abs($0.line - finding.line) <= reach }.map(\.text)
              .joined(separator: " ").contains(announcement)
          }
      }
    }
  }

  /// Returns the words of a Swift file's strings, or of each paragraph of the manual together with
  /// the code that follows it.
  private static func passages(of file: SourceFile) -> [[(line: Int, text: String)]] {
    func words(_ text: some StringProtocol) -> String {
      text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    }
    if file.isSwift {
      guard file.isUnder("Sources"), !exempt.contains(where: file.path.contains) else { return [] }
      return [file.tokens.filter { $0.kind == .string }.map { ($0.line, words($0.text)) }]
    }
    guard file.isUnder("docs") || file.path == "README.md" else { return [] }
    var passages: [[(line: Int, text: String)]] = [[]]
    for (index, line) in file.lines.enumerated() {
      let startsParagraph = index > 0 && file.lines[index - 1].isEmpty && !line.hasPrefix("```")
      if startsParagraph { passages.append([]) }
      passages[passages.count - 1].append((index + 1, words(line)))
    }
    return passages
  }
}
