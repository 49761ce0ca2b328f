import Testing

@testable import ForgeConfiguration
@testable import ForgeModel
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestSamples

/// Tests that the cluster file reader quickly turns any input into a cluster or an error with a
/// source position.
@Suite(.limited(.cpu)) struct HostileInputTests {
  private func readsSafely(_ bytes: [UInt8], isShown: Bool = true) -> Bool {
    let reading = ClusterFileReader(environment: ["A": "x"])
      .read(bytes, file: "f", baseDirectory: "/")
    let shown =
      isShown ? FindingText(usesColor: true).render(reading.findings).content : "not"
    return reading.hasErrors
      ? reading.cluster == nil && !shown.isEmpty : reading.cluster != nil && reading.settings != nil
  }

  /// Tokens that have a meaning in YAML or in the cluster file.
  private static let words: [String] =
    [
      "\n", "\n  ", "\n    ", "\r\n", " ", "\t", ": ", "- ", "? ", ", ", "[", "]", "{", "}", "#",
      "&a ",
      "*a", "!!str ", "!x ", "'", "\"", "|\n", ">-\n", "---\n", "...\n", "%YAML 1.1\n", "<<: ", "~",
      "null", "true", "0", "-1", "1e99", "99999999999999999999", "10.1.1.0/24", "10.1.1.255",
      "8GiB",
      "9999999TiB", "1h", "${env:A}", "${", "$${", "a[1-9999]", "a[1-3]", "\u{0}", "\u{7F}",
      "\u{85}",
      "\u{2028}", "\u{FEFF}", "\u{202E}", "é", "👩‍👩‍👧", "\\x00", "version: 1\n",
    ] + keyNames(of: ClusterFile.description)

  private static func keyNames(of keys: [KeyDescription]) -> [String] {
    keys.flatMap { [$0.name, "\($0.name): "] + keyNames(of: $0.children) }
  }

  @Test func randomSequenceOfYAMLTokensYieldsEitherAClusterOrAnError() {
    var generator = SeededGenerator(seed: 1)
    for number in 0..<Self.count {
      var text = ""
      for _ in 0..<generator.index(below: 12) {
        text += Self.words[generator.index(below: Self.words.count)]
      }
      if !readsSafely(Array(text.utf8), isShown: number % 10 == 0) {
        Issue.record("\(number): \(text.debugDescription)")
      }
    }
  }

  @Test func randomlyCorruptedClusterFileYieldsEitherAClusterOrAnError() {
    var generator = SeededGenerator(seed: 2)
    let starter = Array(ClusterFileText.yaml(Self.defaults).utf8)
    for number in 0..<Self.count / 40 {
      var bytes = starter
      for _ in 0...generator.index(below: 4) {
        let start = generator.index(below: bytes.count)
        let end = min(bytes.count, start + generator.index(below: 20))
        switch generator.index(below: 4) {
        case 0: bytes.removeSubrange(start..<end)
        case 1: bytes[start] = UInt8(truncatingIfNeeded: generator.next())
        case 2: bytes.insert(contentsOf: bytes[start..<end], at: start)
        default:
          let word = Self.words[generator.index(below: Self.words.count)]
          bytes.insert(contentsOf: Array(word.utf8), at: start)
        }
      }
      #expect(readsSafely(bytes), "\(number): \(String(decoding: bytes, as: UTF8.self))")
    }
  }

  private static let count = min(20_000, TestSize.fuzzInputs(default: 1500))
  private static let defaults = readClusterFile("version: 1").settings ?? .object([])

  @Test func randomBytesAsAClusterFileYieldEitherAClusterOrAnError() {
    var generator = SeededGenerator(seed: 3)
    for number in 0..<Self.count / 10 {
      let bytes = (0..<generator.index(below: 60)).map { _ in
        UInt8(truncatingIfNeeded: generator.next())
      }
      #expect(readsSafely(bytes), "\(number): \(bytes)")
    }
  }

  /// Repeating these fragments makes a naive parser slow, deeply recursive, or large in memory.
  @Test(arguments: [
    "a: &a [x,x,x,x,x,x,x,x,x]\n", "- {names: n, role: agent, address: 10.1.1.9}\n", "zzz: 1\n",
    "nodes[1]: ", "\"", "'\n", "- - - -\n", "? a\n", "{a: ", "[a, ", "# x\n", "\t", "\u{0}",
    "%TAG !a! b\n",
    "&a ", "*a ", "!a ", "|\n", "é", "\u{2028}", "---\n", "a", "${env:A}", "\u{FEFF}",
  ])
  func clusterFileThatRepeatsOneFragmentManyTimesIsReadWithoutCrashing(_ unit: String) {
    for head in ["", "version: 1\nnodes:\n", "cluster: "] {
      let count = ((TestSize.isLarge ? 60_000 : 10_000) - head.utf8.count) / unit.utf8.count
      #expect(readsSafely(Array((head + String(repeating: unit, count: count)).utf8)))
    }
  }

  /// The limit applies whether the `${env:NAME}` references are in one value or in many.
  @Test(arguments: [("cluster: '", ""), ("nodes:\n", "- names: '")])
  func environmentVariableExpansionsShareOneSizeLimit(_ head: String, _ item: String) {
    let reader = ClusterFileReader(environment: ["A": String(repeating: "x", count: 1000)])
    func findings(_ count: Int) -> [Finding] {
      let value = item + String(repeating: "${env:A}", count: 100) + (item.isEmpty ? "" : "'\n")
      let text =
        "version: 1\n" + head + String(repeating: value, count: count)
        + (item.isEmpty ? "'\n" : "")
      return reader.read(Array(text.utf8), file: "f", baseDirectory: "/").findings
    }
    #expect(!findings(10).contains { $0.id == "yaml-limit" })
    #expect(findings(11).contains { $0.id == "yaml-limit" })
    #expect(findings(400).contains { $0.id == "yaml-limit" })
  }

  @Test func clusterFileWithHugeNodeNameRangesIsReadWithoutCrashing() {
    let entries = (0..<5000).map {
      "- {names: 'n\($0)x[1-4000]', role: agent, address: 10.1.1.9}\n"
    }
    #expect(readsSafely(Array(("version: 1\nnodes:\n" + entries.joined()).utf8)))
    let long = "version: 1\nnodes:\n- {names: '" + String(repeating: "[1]", count: 90_000) + "'}"
    #expect(readsSafely(Array(long.utf8)))
  }
}
