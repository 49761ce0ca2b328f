import Foundation
import Testing

@testable import ForgeClusterAccess
@testable import ForgeDCOS
@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeFiles
@testable import ForgeHealth
@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeRedaction
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// Tests of collecting a diagnostic bundle from a simulated cluster.
@Suite(.limited(.cpu)) struct EvidenceTests {
  private static let spec = Samples.spec

  private static func pair(_ comment: String) -> KeyPair {
    Samples.must(try? KeyPair.generate(comment: comment))
  }

  /// Real keys, so that tests can search the archive for them.
  private static let pairs = spec.nodes.map { pair("\($0.name)") }
  private static let user = pair("user")
  private static let keys = ClusterKeys(
    userPublicLine: user.publicLine,
    hosts: Dictionary(
      uniqueKeysWithValues: zip(spec.nodes, pairs).map { node, pair in
        (
          node.name,
          .init(
            key: .init(
              privateText: pair.privateKeyFile, publicLine: pair.publicLine,
              publicBytes: pair.publicKey), generation: 1)
        )
      }))
  private static let redaction = Redaction(
    privateKeys: [user.privateKeyFile] + pairs.map(\.privateKeyFile))

  private static let world = Result {
    let cluster = SimulatedCluster(seed: 1)
    var wanted = Samples.wanted()
    wanted.keys = keys
    try Simulated.up(on: cluster, wanted: wanted).report.check()
    return cluster.state
  }

  private static func up(_ seed: UInt64) throws -> SimulatedCluster {
    SimulatedCluster(beginningWith: try world.get(), seed: seed, faults: .none)
  }

  private static func collect(
    _ cluster: SimulatedCluster, local: [Evidence.LocalFile] = []
  ) throws -> (bundle: EvidenceBundle, took: Duration) {
    let local = Locked(local)
    let outcome = try Simulation.run(on: cluster) { cluster in
      let evidence = Evidence(
        spec, keys: keys, context: cluster.context(), redaction: redaction)
      return await evidence.collect(occasion: "a test", local: local.withLock { $0 })
    }
    return (outcome.value, outcome.elapsed)
  }

  private func inDirectory(_ body: (String) async throws -> Void) async throws {
    let directory = FileManager.default.temporaryDirectory.path + "/evidence-\(UUID())"
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: directory) }
    try await body(directory)
  }

  /// Returns the contents of the archive's files by their path below its top-level directory.
  private func unpacked(_ path: String, _ bundle: EvidenceBundle) async throws -> [String: String] {
    let directory = path + ".unpacked"
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    let tar = try await LocalProgram.run(["/usr/bin/tar", "-C", directory, "-xzf", path])
    #expect(tar.succeeded, "\(tar.standardError)")
    #expect(try FileManager.default.contentsOfDirectory(atPath: directory) == [bundle.name])
    let root = "\(directory)/\(bundle.name)"
    var files: [String: String] = [:]
    for file in try FileManager.default.subpathsOfDirectory(atPath: root) {
      files[file] = try? String(contentsOfFile: "\(root)/\(file)", encoding: .utf8)
    }
    return files
  }

  @Test func bundleOfHealthyClusterContainsEveryNodesFilesAndIsPrivate() async throws {
    let (bundle, took) = try Self.collect(try Self.up(51))
    #expect(took < Evidence.limit)
    try await inDirectory { directory in
      let path = directory + "/e.tar.gz"
      try await EvidenceArchive.write(bundle, to: path)
      let mode = try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions]
      #expect(mode as? Int == 0o600)
      #expect(try FileManager.default.contentsOfDirectory(atPath: directory) == ["e.tar.gz"])
      let files = try await unpacked(path, bundle)
      let manifest = try #require(files["MANIFEST.txt"])
      for node in Self.spec.nodes {
        for file in ["nodes/\(node.name)/journal.txt", "hypervisor/\(node.name)-domain.xml"] {
          #expect(files[file]?.isEmpty == false, "\(file)")
          #expect(manifest.contains(file))
        }
      }
      #expect(files["hypervisor/lxzk01-domain.xml"]?.contains("lxzk01</name>") == true)
      #expect(files["hypervisor/lxzk01-console.log"]?.contains("login:") == true)
      #expect(files["nodes/lxzk01/zookeeper-srvr.txt"]?.contains("Zookeeper version") == true)
      #expect(manifest.contains("Reason: a test"))
      #expect(manifest.contains("Everything was collected."))
    }
  }

  @Test func bundleManifestListsWhatIsMissingForAnUnreachableNodeAndAMissingDomain() throws {
    let cluster = try Self.up(52)
    cluster.powerOff(Samples.name("lxzk02"))
    cluster.change { world in
      let lost = world.domains.values.filter { $0.record.metadata?.node == Samples.name("lxb001") }
      for domain in lost { world.domains[domain.record.uuid] = nil }
    }
    let (bundle, took) = try Self.collect(cluster)
    #expect(took < .seconds(60))
    #expect(
      bundle.gaps.contains { $0.path == "nodes/lxzk02/" && $0.reason.contains("no response") })
    #expect(bundle.gaps.contains { $0.path == "hypervisor/lxb001" })
    #expect(bundle.files.contains { $0.path == "nodes/lxzk01/journal.txt" })
    #expect(bundle.files.contains { $0.path == "hypervisor/lxzk02-domain.xml" })
    #expect(bundle.manifest.contains("nodes/lxzk02/"))
  }

  @Test func nodeDiagnosticsAreCollectedEvenIfTheHypervisorFails() throws {
    let cluster = try Self.up(53)
    let calls = cluster.state.hypervisorCalls
    cluster.plant(.hypervisorCall(calls + 1, afterEffect: false))
    let (bundle, _) = try Self.collect(cluster)
    #expect(bundle.gaps.map(\.path) == ["hypervisor/"])
    #expect(bundle.files.count { $0.path.hasSuffix("/journal.txt") } == Self.spec.nodes.count)
  }

  @Test func droppedConnectionLosesOnlyThatNodesDiagnostics() throws {
    let cluster = try Self.up(54)
    let node = Samples.name("lxb002")
    let count = cluster.state.node(node)?.commandCount ?? 0
    cluster.plant(.connectionDropped(node, atCommand: count + 1))
    let (bundle, _) = try Self.collect(cluster)
    #expect(bundle.gaps.map(\.path) == ["nodes/lxb002/"])
  }

  @Test func diagnosticBundleContainsNoSecrets() async throws {
    let cluster = try Self.up(55)
    let planted = Samples.secrets
    let master = Samples.name("lxzk01")
    for (text, _) in planted {
      for line in text.split(separator: "\n") {
        cluster.log(master, unit: "dcos-marathon.service", String(line))
      }
    }
    for pair in [Self.user, Self.pairs[0], Self.pairs[3], try .generate(comment: "stranger")] {
      for line in pair.privateKeyFile.split(separator: "\n") {
        cluster.log(master, unit: "dcos-setup.service", String(line))
      }
    }
    let clusterFile = planted.map(\.text).joined(separator: "\n") + "\n" + Self.user.privateKeyFile
    let bodies = ([Self.user] + Self.pairs).flatMap { pair in
      pair.privateKeyFile.split(separator: "\n").dropFirst().dropLast().map(String.init)
        .filter { $0.count >= 20 }
    }
    let bare = bodies.map { "a line of a key on its own: \($0)" }.joined(separator: "\n")
    let broken = ForgeError(.configuration, "is broken", observed: "password=hunter2")
    let (bundle, _) = try Self.collect(
      cluster,
      local: [
        ("dcosforge.yaml", .success(clusterFile)), ("keys.txt", .success(bare)),
        ("journal.ndjson", .failure(broken)),
      ])
    try await inDirectory { directory in
      let path = directory + "/e.tar.gz"
      try await EvidenceArchive.write(bundle, to: path)
      let files = try await unpacked(path, bundle)
      #expect(files["nodes/lxzk01/journal.txt"]?.contains(Redaction.placeholder) == true)
      #expect(files["local/dcosforge.yaml"]?.contains(Redaction.placeholder) == true)
      #expect(files["MANIFEST.txt"]?.contains("password=[redacted]") == true)
      for (file, text) in files.sorted(by: { $0.key < $1.key }) {
        for secret in Set(planted.map(\.secret) + bodies + ["hunter2"]) {
          #expect(!text.contains(secret), "\(secret) is in \(file)")
        }
      }
      // grep also searches the raw bytes, which covers files that are not valid UTF-8.
      let grep = try await LocalProgram.run([
        "/usr/bin/grep", "-rlaF", "hunter2", path + ".unpacked",
      ])
      #expect(grep.status == .exited(1), "\(grep.standardOutput)")
    }
  }

  /// The control for `diagnosticBundleContainsNoSecrets`.
  @Test func unredactedNodeOutputContainsTheInjectedSecret() throws {
    let cluster = try Self.up(56)
    cluster.log(Samples.name("lxzk01"), unit: "dcos-marathon.service", "password=hunter2")
    let result = try Simulation.run(on: cluster) { cluster in
      let node = Self.spec.nodes(.master)[0]
      let connections = NodeConnections(Self.spec, keys: Self.keys, shell: cluster.shell)
      return try await connections.result(
        of: EvidenceRequest(role: .master, version: Self.spec.dcos.version, address: node.address),
        on: node, timeout: .seconds(60))
    }.value
    #expect(result.standardOutput.contains("hunter2"))
  }

  /// The nodes choose the file names, so one file must not be able to overwrite another.
  @Test func bundleFilesWithTheSamePathGetNumberedSuffixes() async throws {
    var bundle = EvidenceBundle(of: "c", at: 0, occasion: "a test", redaction: Self.redaction)
    for (path, text) in [
      ("n/a.txt", "1"), ("n/a-2.txt", "2"), ("n/a.txt", "3"), ("n/a.txt", "4"), ("n/b", "5"),
      ("n/b", "6"),
    ] {
      bundle.add(path, text)
    }
    let whole = bundle
    try await inDirectory { directory in
      try await EvidenceArchive.write(whole, to: directory + "/e.tar.gz")
      let files = try await unpacked(directory + "/e.tar.gz", whole)
      #expect(files.count == 7)
      #expect(
        files.filter { $0.key != "MANIFEST.txt" } == [
          "n/a.txt": "1", "n/a-2.txt": "2", "n/a-3.txt": "3", "n/a-4.txt": "4", "n/b": "5",
          "n/b-2": "6",
        ])
    }
  }

  @Test func stateDirectoryKeepsOnlyTheFiveNewestDiagnosticBundles() async throws {
    try await inDirectory { root in
      let directory = try StateDirectory(root: root, cluster: "c")
      for number in 0..<8 {
        let bundle = EvidenceBundle(
          of: "c", at: 1_704_067_200_000 + Int64(number) * 1000, occasion: "t",
          redaction: Redaction())
        try FileManager.default.createDirectory(
          atPath: directory.evidencePath, withIntermediateDirectories: true)
        let torn = directory.evidencePath + "/.dcosforge-c-x.tar.gz.dcosforge-1"
        try Data().write(to: URL(filePath: torn))
        try Data().write(to: URL(filePath: directory.evidencePath + "/mine.tar.gz"))
        let path = try await directory.keep(bundle)
        #expect(FileManager.default.fileExists(atPath: path))
      }
      let names = try FileManager.default.contentsOfDirectory(atPath: directory.evidencePath)
        .sorted()
      #expect(
        names == (3..<8).map { "dcosforge-c-20240101T00000\($0)Z.tar.gz" } + ["mine.tar.gz"])
      let afterClockWasSetBack = try await directory.keep(
        EvidenceBundle(of: "c", at: 0, occasion: "t", redaction: Redaction()))
      #expect(FileManager.default.fileExists(atPath: afterClockWasSetBack))
    }
  }

  @Test func writingABundleFailsOnUnwritablePathButReplacesAnExistingFile() async throws {
    let bundle = EvidenceBundle(of: "c", at: 0, occasion: "t", redaction: Redaction())
    await expectError(.configuration, "cannot be written") {
      try await EvidenceArchive.write(bundle, to: "/dev/null/folder/e.tar.gz")
    }
    try await inDirectory { directory in
      try FileManager.default.createDirectory(
        atPath: directory + "/e.tar.gz/x", withIntermediateDirectories: true)
      let error = await #expect(throws: ForgeError.self) {
        try await EvidenceArchive.write(bundle, to: directory + "/e.tar.gz")
      }
      #expect(error?.category == .configuration)
      #expect(FileManager.default.fileExists(atPath: directory + "/e.tar.gz/x"))
      try Data("old".utf8).write(to: URL(filePath: directory + "/old.tar.gz"))
      try await EvidenceArchive.write(bundle, to: directory + "/old.tar.gz")
      let tar = try await LocalProgram.run(["/usr/bin/tar", "-tzf", directory + "/old.tar.gz"])
      #expect(tar.standardOutput.contains("MANIFEST.txt"))
    }
  }

  @Test func diagnosticBundleIncludesOnlyTheLastRunFromDcosforgesJournal() async throws {
    try await inDirectory { root in
      let directory = try StateDirectory(root: root, cluster: "c")
      expectError(.configuration, "no runs recorded yet") { try directory.lastRun().get() }
      try directory.make()
      let journal = try Journal(path: directory.journalPath)
      for cluster in ["first", "second"] {
        journal.append(
          Event(
            elapsed: .zero, wallMilliseconds: 0,
            kind: .runStarted(command: "up", cluster: cluster, steps: 1)))
        journal.append(
          Event(elapsed: .zero, wallMilliseconds: 0, kind: .interrupted(again: false)))
      }
      let text = try directory.lastRun().get()
      #expect(text.split(separator: "\n").count == 2)
      #expect(text.contains("second") && !text.contains("first"))
    }
  }

  @Test(arguments: ForgeModel.ExitStatus.allCases)
  func diagnosticBundleIsCollectedOnlyForUnexpectedFailures(
    _ status: ForgeModel.ExitStatus
  ) {
    let wanted: [ForgeModel.ExitStatus] = [
      .internalFault, .hypervisor, .unreachable, .step, .timeout,
    ]
    #expect(status.shouldCollectEvidence == wanted.contains(status))
  }
}
