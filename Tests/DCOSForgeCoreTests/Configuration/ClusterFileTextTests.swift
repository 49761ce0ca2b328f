import ForgeModel
import FoundationEssentials
import Testing

@testable import ForgeConfiguration
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct ClusterFileTextTests {
  @Test func fileThatInitWritesMatchesTheDefaultsExceptForDownloadsAndAutostart() {
    let reading = readClusterFile(Samples.starter)
    #expect(reading.findings == [])
    var cluster = reading.cluster
    cluster?.image = ImageSpec(source: ArtifactSource("/base/images/node.qcow2"))
    cluster?.dcos.installer.fallbackURL = nil
    #expect(cluster?.hypervisors[0].autostart == true)
    cluster?.hypervisors[0].autostart = nil
    #expect(cluster != nil && cluster == readClusterFile("version: 1").cluster)
  }

  @Test func fileThatInitWritesListsEveryKeyAndIsValidWhenFullyUncommented() throws {
    // The `hypervisors` list is removed from the file because it cannot be combined with the
    // `hypervisor` key.
    let lines = Samples.starter.split(separator: "\n", omittingEmptySubsequences: false)
      .filter { !$0.hasPrefix("#hypervisors:") && !$0.hasPrefix("#  - {name: hv") }
    // A commented-out key follows the `#` directly, or after two spaces if it is nested. Prose
    // follows after one space.
    let all = lines.map { line in
      line.hasPrefix("#") && !(line.hasPrefix("# ") && !line.hasPrefix("#  "))
        ? line.dropFirst() : line
    }.joined(separator: "\n")
      // The reader rejects the placeholder checksum, so it is replaced with a plausible one.
      .replacing(String(repeating: "0", count: 64), with: String(repeating: "a", count: 64))
      .replacing("AAAA you@host", with: "AAAB you@host")
    let reading = readClusterFile(all)
    #expect(reading.findings.map(\.id) == ["fault-domains"], "\(all)")
    // Because the file sets every key, its settings must contain every key path.
    func paths(_ keys: [KeyDescription], _ prefix: String) -> [String] {
      keys.flatMap { key in
        key.isList
          ? [prefix + key.name] : [prefix + key.name] + paths(key.children, prefix + key.name + ".")
      }
    }
    func paths(_ value: JSONValue, _ prefix: String) -> [String] {
      value.members.flatMap { [prefix + $0.name] + paths($0.value, prefix + $0.name + ".") }
    }
    // Only `import` writes the `imported` section.
    let keys = ClusterFile.description.filter { $0.name != "imported" }
    #expect(paths(try #require(reading.settings), "") == paths(keys, ""))
  }

  @Test func uncommentingOneSettingGivesAValidFileOrAnErrorNamingItsCommentedOutParent() {
    // The reader rejects the placeholder checksum, so it is replaced with a plausible one.
    let lines = Samples.starter
      .replacing(String(repeating: "0", count: 64), with: String(repeating: "a", count: 64))
      .replacing("AAAA you@host", with: "AAAB you@host")
      .split(separator: "\n", omittingEmptySubsequences: false)
    let settings = lines.indices.filter { lines[$0].contains(/^#(  )*(\w+:|-) \S/) }
    #expect(settings.count > 50)
    for index in settings {
      var edited = lines
      edited[index].removeFirst()
      let indent = edited[index].prefix { $0 == " " }.dropFirst(2)
      let parent = lines[..<index].last {
        edited[index].hasPrefix(" ") && $0.wholeMatch(of: /#?( *)\w+:/)?.1 == indent
      }
      let findings = readClusterFile(edited.joined(separator: "\n")).findings
      if let parent, parent.hasPrefix("#") {
        let name = parent.drop { !$0.isLetter }
        #expect(findings.map { $0.hint.contains("\"\(name)\"") } == [true], "\(lines[index])")
      } else {
        // `initrd` and `kernel_arguments` require `kernel`, and their errors say so.
        let needsKernel = lines[index].contains(/initrd:|kernel_arguments:/)
        let errors = findings.filter { $0.severity == .error }
        #expect(errors.allSatisfy { needsKernel && $0.message.contains("kernel") }, "\(errors)")
      }
    }
  }

  @Test(arguments: [
    ("abc", "abc"), ("/a/b.c", "/a/b.c"), ("10.1.1.0/24", "10.1.1.0/24"), ("1.11.2", "1.11.2"),
    ("02:dc:0a:01:01:31", "02:dc:0a:01:01:31"), ("qemu:///system", "qemu:///system"),
    ("18.09", "\"18.09\""), ("52:54:00:12:34:56", "\"52:54:00:12:34:56\""), ("yes", "\"yes\""),
    ("a: b", "\"a: b\""), ("a[1]", "\"a[1]\""), ("", "\"\""), ("a:", "\"a:\""), ("é", "\"é\""),
    ("0x1F", "\"0x1F\""), ("a\"\\", "\"a\\\"\\\\\""), ("${x}", "\"$${x}\""),
  ])
  func stringsAreQuotedOnlyWhenYAMLWouldMisreadThem(_ text: String, _ written: String) {
    #expect(ClusterFileText.flow(.string(text)) == written)
  }
}
