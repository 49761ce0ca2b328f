import Foundation
import Testing

@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSandboxes

/// Tests of the prerequisite that keeps yum from replacing Docker.
@Suite(.limited(.io), .needs(.sandbox)) struct DockerLockScriptTests {
  private static let lock = "docker-ce* containerd.io"
  private let sandbox: NodeSandbox

  init() throws { sandbox = try PrepareFixtures.sandbox() }

  private func prepare() async throws -> PrerequisiteRecord.State? {
    try await PrepareFixtures.prepare(sandbox)["docker:lock"]?.state
  }

  private func installDCOS() throws {
    try sandbox.write("opt/mesosphere/active/dcos-config", "")
    try sandbox.write("etc/mesosphere/roles/master", "")
    _ = try sandbox.takeCalls()
  }

  @Test(arguments: [
    ("[main]\n#exclude=a\nkeepcache=0", "[main]\nexclude=\(lock)\n#exclude=a\nkeepcache=0\n"),
    ("[main]\nexclude = kernel*,\n  a\n", "[main]\nexclude = \(lock) kernel*,\n  a\n"),
    ("[main]\nexclude=a\nexclude=b\n", "[main]\nexclude=a\nexclude=\(lock) b\n"),
    ("[main]\nexclude=a,containerd.io\n", "[main]\nexclude=docker-ce* a,containerd.io\n"),
    ("[main]\n[own]\nexclude=\(lock)\n", "[main]\nexclude=\(lock)\n[own]\nexclude=\(lock)\n"),
    ("", "[main]\nexclude=\(lock)\n"),
  ])
  func dockerIsExcludedOnceAndTheOperatorsEntriesStay(_ before: String, _ after: String)
    async throws
  {
    try sandbox.write("etc/yum.conf", before)
    #expect(try await prepare() == .fixed)
    #expect(try !sandbox.takeCalls().contains { $0.contains("--disableexcludes") })
    #expect(try await prepare() == .satisfied)
    #expect(sandbox.read("etc/yum.conf") == after)
  }

  @Test(arguments: [false, true])
  func nodeWithDCOSGetsTheLockForYumAndDnfAndNothingIsRestarted(isLinked: Bool) async throws {
    _ = try await prepare()
    try installDCOS()
    try sandbox.write("etc/dnf/dnf.conf", "[main]\n")
    if isLinked {
      try FileManager.default.createSymbolicLink(
        atPath: sandbox.root.path + "/etc/yum.conf", withDestinationPath: "dnf/dnf.conf")
    } else {
      try sandbox.write("etc/yum.conf", "[main]\n")
    }
    let facts = try await PrepareFixtures.facts(sandbox)
    #expect(facts.prerequisites.filter(\.needsFix).map(\.item) == ["docker:lock"])
    #expect(try await prepare() == .fixed)
    for file in ["etc/yum.conf", "etc/dnf/dnf.conf"] {
      #expect(sandbox.read(file) == "[main]\nexclude=\(Self.lock)\n")
    }
    #expect(try sandbox.takeCalls() == [])
  }

  @Test(arguments: ["18.06.1.ce-3.el7", "19.03.5-3.el7"])
  func lockedDockerOfANodeWithoutDCOSStillGetsTheWantedVersion(_ version: String) async throws {
    try sandbox.write("etc/yum.conf", "[main]\nexclude=\(Self.lock)\n")
    for name in ["docker-ce", "docker-ce-cli"] { try sandbox.package(name, version) }
    #expect(try await PrepareFixtures.prepare(sandbox)["docker"]?.state == .fixed)
  }

  @Test func dockerFromAnotherSourceIsNeitherLockedNorReplacedUnderDCOS() async throws {
    _ = try await prepare()
    try installDCOS()
    try sandbox.remove("var/stub/rpm/docker-ce")
    try sandbox.write("etc/yum.conf", "[main]\n")
    let reports = try await PrepareFixtures.prepare(sandbox)
    #expect(reports["docker"]?.cause == "in-use" && reports["docker:lock"]?.state == .noted)
    #expect(try sandbox.takeCalls().filter { $0.hasPrefix("yum") } == [])
    #expect(sandbox.read("etc/yum.conf") == "[main]\n")
  }
}
