/// The rule against broken links in Markdown files.
enum LinkRule {
  struct Link {
    /// The target's path from the repository root, or nil if it is outside the repository.
    var path: String?
    /// The text after `#`, or an empty string.
    var anchor: String
    var target: String
    var line: Int
  }

  static func findings(_ repository: Repository) -> [TidyFinding] {
    let pages = repository.files.filter { $0.path.hasSuffix(".md") }
    var anchors: [String: Set<String>] = [:]
    for page in pages { anchors[page.path] = Self.anchors(of: page) }
    return pages.flatMap { page in
      links(of: page).compactMap { link in
        let exists = link.path.map { $0.isEmpty || repository.paths.contains($0) } ?? false
        let names = link.path.flatMap { anchors[$0] }
        let isAnchorMissing: Bool = !link.anchor.isEmpty && names?.contains(link.anchor) == false
        guard !exists || isAnchorMissing else { return nil }
        return TidyFinding(
          path: page.path, line: link.line, message: "\(link.target) leads nowhere")
      }
    }
  }

  /// Returns the lines outside fenced code blocks, with line numbers that start at 1.
  private static func prose(of page: SourceFile) -> [(line: Int, text: Substring)] {
    var isCode = false
    return page.lines.enumerated().compactMap { index, line in
      if line.trimmingPrefix(" ").hasPrefix("```") {
        isCode.toggle()
        return nil
      }
      return isCode ? nil : (index + 1, line)
    }
  }

  /// Returns the page's links, except for URLs and email addresses.
  static func links(of page: SourceFile) -> [Link] {
    prose(of: page).flatMap { line, text in
      text.split(separator: "](", omittingEmptySubsequences: false).dropFirst().compactMap { rest in
        guard let target = rest.split(separator: ")", omittingEmptySubsequences: false).first,
          !target.contains("://"), !target.hasPrefix("mailto:")
        else { return nil }
        let parts = target.split(separator: "#", maxSplits: 1, omittingEmptySubsequences: false)
        return Link(
          path: parts[0].isEmpty ? page.path : resolve(parts[0], from: page.path),
          anchor: parts.count > 1 ? String(parts[1]) : "", target: String(target), line: line)
      }
    }
  }

  private static func resolve(_ target: Substring, from page: String) -> String? {
    var parts = Array(page.split(separator: "/").dropLast())
    for part in target.split(separator: "/") where part != "." {
      if part != ".." {
        parts.append(part)
      } else if parts.popLast() == nil {
        return nil
      }
    }
    return parts.joined(separator: "/")
  }

  /// Returns the anchors that GitHub generates for the page's headings.
  static func anchors(of page: SourceFile) -> Set<String> {
    var anchors: Set<String> = []
    for (_, text) in prose(of: page) where text.hasPrefix("#") {
      let heading = text.drop { $0 == "#" }.trimmingPrefix(" ").lowercased()
      let kept = heading.filter { $0.isLetter || $0.isNumber || "-_ ".contains($0) }
      let anchor = String(kept.map { $0 == " " ? "-" : $0 })
      var count = 0
      var name = anchor
      while !anchors.insert(name).inserted {
        count += 1
        name = "\(anchor)-\(count)"
      }
    }
    return anchors
  }
}
