import FoundationEssentials
import Testing

@testable import ForgeConfiguration
@testable import ForgeTestBasics

/// The configuration reference matches the key table and the rules.
@Suite(.limited(.cpu)) struct ConfigurationPageTests {
  private static let page = "docs/reference/configuration.md"

  private func rows(_ keys: [KeyDescription], _ prefix: String) -> [String] {
    keys.flatMap { key -> [String] in
      let path = prefix + key.name
      if !key.children.isEmpty { return rows(key.children, path + (key.isList ? "[]." : ".")) }
      let value =
        if key.isRequired {
          "required"
        } else {
          key.value.map { "`\(ClusterFileText.flow($0))`" } ?? "–"
        }
      return ["| `\(path)` | \(key.summary) | \(key.kind) | \(value) |"]
    }
  }

  private var reference: String {
    ClusterFile.description.map { key in
      let keys = rows([key], "")
      let head =
        "### \(key.name)\n\n\(key.summary).\n\n"
        + "| key | description | type | default |\n|---|---|---|---|\n"
      return head + keys.joined(separator: "\n")
    }.joined(separator: "\n\n")
  }

  @Test func theReferenceIsUpToDate() throws {
    try GeneratedPage.expect(reference, is: "keys", of: Self.page)
  }

  /// The ids of findings in the sources, found by their form.
  private func ids() throws -> Set<String> {
    let folder = ProjectTree.root + "/Sources/DCOSForgeCore/Configuration"
    let files = try FileManager.default.subpathsOfDirectory(atPath: folder).filter {
      $0.hasSuffix(".swift")
    }
    let form = try Regex<(Substring, Substring)>("\"([a-z]{2,}(?:-[a-z]+)+)\"")
    return Set(
      try files.flatMap { file in
        try String(contentsOfFile: folder + "/" + file, encoding: .utf8)
          .matches(of: form).map { String($0.output.1) }
      }
    ).subtracting(["ssh-dss", "ssh-rsa"])
  }

  @Test func everyFindingIsDocumented() throws {
    let text = try String(contentsOfFile: ProjectTree.root + "/" + Self.page, encoding: .utf8)
    let ids = try ids()
    #expect(ids.count > 20)
    #expect(ids.filter { !text.contains("`\($0)`") }.sorted() == [])
  }

  /// Each kind of finding has a file that brings it.
  @Test func everyFindingIsPlanted() throws {
    let planted =
      FindingTests.faults.map(\.id) + [
        "no-agents", "small-memory", "single-vcpu", "too-many-findings", "hypervisor-session",
        // StockHostTests, StarterTests
        "ssh-port", "no-gpgkey", "installer-release",
        "docker-misread", "network-manager", "oci-image",
        "hidden-character", "hypervisor-uri", "unknown-docker", "unknown-release",
        // FindingTests' warnings, KeyEntryTests
        "long-hostname", "repeated-resolver", "reserved-user", "resolver-is-node", "resolver-loop",
        "too-many-keys", "too-many-resolvers", "unmatched-attribute",
        // ValidateUpgradeTests
        "refused-upgrade", "undocumented-upgrade", "upgrade-warning",
      ]
    #expect(try ids().subtracting(planted).sorted() == [])
  }
}
