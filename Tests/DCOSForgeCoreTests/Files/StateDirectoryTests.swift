import Foundation
import Testing

@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeFiles
@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples

/// Tests of how the state directory stores each node's host key and generation.
@Suite(.limited(.cpu)) struct StateDirectoryTests {
  private let spec = Samples.spec
  private var node: NodeName { spec.nodes[0].name }

  private func directory(_ scratch: Scratch) throws -> StateDirectory {
    try StateDirectory(root: scratch.path, cluster: spec.name)
  }

  @Test func wipeChangesTheHostKeyAndGenerationOfOnlyTheWipedNode() throws {
    let scratch = try Scratch()
    let directory = try directory(scratch)
    let before = try directory.keys(for: spec).all.hosts
    try directory.advanceGenerations(past: [node: 0])
    let after = try directory.keys(for: spec).all.hosts
    #expect(before[node]?.generation == 1 && after[node]?.generation == 2)
    #expect(before[node]?.key != after[node]?.key)
    for other in spec.nodes.dropFirst() { #expect(before[other.name] == after[other.name]) }
  }

  @Test func sameNamedClustersShareNodeGenerationsOnlyIfTheyAreOnTheSameHypervisor() throws {
    let scratch = try Scratch()
    func open(_ uri: String, host: String) throws -> StateDirectory {
      var spec = spec
      spec.hypervisors[0].uri = uri
      let directory = try directory(scratch)
      if try !directory.unrecorded(of: spec).isEmpty { try directory.record([uri: host], of: spec) }
      return try directory.selecting(spec)
    }
    let first = try open("qemu:///system", host: "a")
    let second = try open("qemu+ssh://b/system", host: "b")
    try second.advanceGenerations(past: [node: 1])
    #expect(try first.keys(for: spec).all.hosts[node]?.generation == 1)
    let alias = try open("qemu+ssh://root@b.example/system?keyfile=k", host: "b")
    #expect(try alias.keys(for: spec).all.hosts[node]?.generation == 2)
  }

  @Test func replacingAFileKeepsANumberedBackupCopy() throws {
    let scratch = try Scratch()
    let path = scratch.file("a.yaml")
    #expect(try NumberedCopy.keep(path, unlessItIs: nil) == nil)
    try Data([1]).write(to: URL(fileURLWithPath: path))
    #expect(try NumberedCopy.keep(path, unlessItIs: [1]) == nil)
    for number in 1...2 {
      #expect(try NumberedCopy.keep(path, unlessItIs: [2]) == "\(path).~\(number)~")
    }
    #expect(FileManager.default.contents(atPath: path + ".~1~") == Data([1]))
  }

  @Test func backupCopyOfACustomCheckIsStoredOutsideGenconfsCheckBinsDirectory() throws {
    let scratch = try Scratch()
    let directory = scratch.file("check_bins")
    let path = scratch.file("check_bins/disk")
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    try Data([1]).write(to: URL(fileURLWithPath: path))
    #expect(try NumberedCopy.keep(path, unlessItIs: nil) == "\(directory).disk.~1~")
  }

  /// The VM may have been created from another state directory.
  @Test func wipeAdvancesANodesGenerationPastThatOfItsExistingVM() throws {
    let scratch = try Scratch()
    let directory = try directory(scratch)
    try directory.advanceGenerations(past: [node: 6])
    #expect(try directory.keys(for: spec).all.hosts[node]?.generation == 7)
  }

  /// `adopt` writes the generation last, as a wipe does when it renews the host key.
  @Test func adoptWritesANodesHostKeyBeforeItsGeneration() throws {
    let scratch = try Scratch()
    let directory = try directory(scratch)
    let pair = try KeyPair.generate(comment: "lxcm02")
    let before = try directory.keys(for: spec).all.hosts
    let obstacle = "\(directory.path)/hosts/\(node)-3"
    try FileManager.default.createDirectory(
      atPath: obstacle + "/x", withIntermediateDirectories: true)
    expectError(.configuration, "a private file cannot be written") {
      try directory.adopt(pair, of: node, generation: 3)
    }
    #expect(try directory.keys(for: spec).all.hosts == before)
    try FileManager.default.removeItem(atPath: obstacle)
    try directory.adopt(pair, of: node, generation: 3)
    let host = try directory.keys(for: spec).all.hosts[node]
    #expect(host?.generation == 3 && host?.key.privateText == pair.privateKeyFile)
    for file in ["\(node)-3", "\(node).generation"] {
      let attributes = try FileManager.default.attributesOfItem(
        atPath: "\(directory.path)/hosts/\(file)")
      #expect(attributes[.posixPermissions] as? Int == 0o600)
    }
  }

  @Test func readingExistingKeysWritesNothingToTheDirectory() throws {
    let scratch = try Scratch()
    let first = try directory(scratch).keys(for: spec).all.hosts
    let before = try fileStamps(scratch.path)
    #expect(try directory(scratch).keys(for: spec).all.hosts == first)
    #expect(try fileStamps(scratch.path) == before)
  }

  /// Returns each file's inode number and modification time, which change when the file is written.
  private func fileStamps(_ path: String) throws -> [String: [AnyHashable]] {
    var fileStamps: [String: [AnyHashable]] = [:]
    for name in try FileManager.default.subpathsOfDirectory(atPath: path) {
      let attributes = try FileManager.default.attributesOfItem(atPath: path + "/" + name)
      let inode = try #require(attributes[.systemFileNumber] as? UInt64)
      let changed = try #require(attributes[.modificationDate] as? Date)
      fileStamps[name] = [inode, changed]
    }
    return fileStamps
  }

  @Test(arguments: PlantedFile.allCases.filter { $0 != .foreign }, PlantedFile.names)
  func unsafeFilePlantedInTheStateDirectoryIsRefused(_ plant: PlantedFile, _ name: String)
    async throws
  {
    try await plant.expectRefusal(as: name)
  }

  @Test func groupWritableOrSymlinkedStateDirectoryIsRefused() throws {
    let scratch = try Scratch()
    let path = try directory(scratch).path
    try directory(scratch).make()
    #expect(unsafe chmod(path, 0o770) == 0)
    let error = #expect(throws: ForgeError.self) { try directory(scratch) }
    #expect(error?.next.first?.command?.description == "chmod 700 \(path)")
    #expect(unsafe chmod(path, 0o700) == 0)
    #expect(unsafe rename(path, path + "-real") == 0 && symlink(path + "-real", path) == 0)
    expectError(.configuration, "a private directory cannot be used") { try directory(scratch) }
  }

  /// Anyone who can write to a parent directory can replace the state directory. In a sticky
  /// directory, only the owner can.
  @Test(arguments: [(0o777, false), (0o1777, true), (0o755, true)])
  func worldWritableParentDirectoryIsRefusedUnlessSticky(_ mode: Int, _ isGood: Bool) throws {
    let scratch = try Scratch()
    _ = try directory(scratch).keys(for: spec)
    #expect(unsafe chmod(scratch.path, mode_t(mode)) == 0)
    defer { unsafe chmod(scratch.path, 0o700) }
    if isGood {
      _ = try directory(scratch)
    } else {
      let error = #expect(throws: ForgeError.self) { try directory(scratch) }
      #expect(error?.next.first?.command?.description == "chmod go-w \(scratch.path)")
    }
  }

  @Test func readKeysCreatesNoFilesInAnEmptyStateDirectory() throws {
    let scratch = try Scratch()
    let keys = try directory(scratch).readKeys(for: spec).all
    #expect(keys.hosts.count == spec.nodes.count)
    #expect(try FileManager.default.subpathsOfDirectory(atPath: scratch.path) == [])
    expectError(.configuration, "the state directory path is empty") {
      try StateDirectory(root: "", cluster: spec.name)
    }
  }

  @Test(arguments: [
    "", "\n", "1e3\n", "-5\n", "+5\n", "05", "0", " 5", "5\n\n", "5 6", "9223372036854775807\n",
    "٣",
  ])
  func corruptGenerationFileAffectsOnlyItsOwnNode(_ text: String) throws {
    let scratch = try Scratch()
    let directory = try directory(scratch)
    let before = try directory.keys(for: spec).all.hosts
    let path = "\(directory.path)/hosts/\(node).generation"
    try PrivateFile.write(text.utf8, to: path)
    for keys in [try directory.keys(for: spec).all, try directory.readKeys(for: spec).all] {
      #expect(keys.faults.keys.map(\.self) == [node])
      #expect(keys.faults[node]?.subject == path)
      #expect(keys.faults[node]?.advice.hasSuffix("dcosforge adopt") == true)
      #expect(keys.hosts == before.filter { $0.key != node })
    }
    expectError(.configuration, "a file in the state directory is corrupt") {
      try directory.advanceGenerations(past: [node: 1])
    }
    try directory.removeCorruptFiles(of: spec.nodes)
    #expect(try directory.keys(for: spec).all.hosts == before)
  }

  @Test func wipeIsRefusedWhenANodesGenerationIsAtItsMaximum() throws {
    let scratch = try Scratch()
    let error = #expect(throws: ForgeError.self) {
      try directory(scratch).advanceGenerations(past: [node: VMMetadata.generations.upperBound])
    }
    #expect(error?.category == .refused)
  }

  @Test func defaultStateDirectoryRequiresTheHomeOrStateDirEnvironmentVariable() throws {
    expectError(.configuration, "cannot determine the state directory") {
      try StateDirectory.defaultRoot(environment: [:])
    }
    expectError(.configuration, "cannot determine the state directory") {
      try StateDirectory.defaultRoot(environment: ["HOME": "", "DCOSFORGE_STATE_DIR": ""])
    }
    #expect(
      try StateDirectory.defaultRoot(environment: ["HOME": "/h", "DCOSFORGE_STATE_DIR": ""])
        == "/h/.local/state/dcosforge")
    #expect(
      try StateDirectory.defaultRoot(environment: ["HOME": "/h", "DCOSFORGE_STATE_DIR": "/s"])
        == "/s")
  }

  /// The old generation must stay valid until the new host key is on disk. A directory at the key's
  /// path makes the write fail.
  @Test func wipeWritesANodesNewHostKeyBeforeIncrementingItsGeneration() throws {
    let scratch = try Scratch()
    let directory = try directory(scratch)
    let before = try directory.keys(for: spec).all.hosts
    let obstacle = "\(directory.path)/hosts/\(node)-2"
    try FileManager.default.createDirectory(
      atPath: obstacle + "/x", withIntermediateDirectories: true)
    expectError(.configuration, "a private file cannot be used") {
      try directory.advanceGenerations(past: [node: 0])
    }
    #expect(try directory.keys(for: spec).all.hosts == before)
    try FileManager.default.removeItem(atPath: obstacle)
    try directory.advanceGenerations(past: [node: 0])
    #expect(try directory.keys(for: spec).all.hosts[node]?.generation == 2)
  }
  @Test func advancingTheGenerationsOfSeveralNodesIsAtomic() throws {
    let scratch = try Scratch()
    let directory = try directory(scratch)
    let before = try directory.keys(for: spec).all.hosts
    let names = spec.nodes.prefix(3).map(\.name).sorted()
    let both = [names[0]: 1, names[1]: 1]
    func generations() throws -> [Int?] {
      let hosts = try directory.keys(for: spec).all.hosts
      return names.map { hosts[$0]?.generation }
    }
    let decision = "\(directory.path)/hosts/decided"
    try FileManager.default.createDirectory(
      atPath: decision + "/x", withIntermediateDirectories: true)
    expectError(.configuration, "a private file cannot be used") {
      try directory.advanceGenerations(past: both)
    }
    try FileManager.default.removeItem(atPath: decision)
    #expect(try directory.keys(for: spec).all.hosts == before)

    // Simulate a kill right after the `decided` file was written, which commits the nodes' new
    // generations.
    try PrivateFile.write("\(names[0]) 2\n\(names[1]) 2\n".utf8, to: decision)
    #expect(try generations() == [2, 2, 1])
    try directory.advanceGenerations(past: [names[2]: 4])
    #expect(try generations() == [2, 2, 5])
    #expect(!FileManager.default.fileExists(atPath: decision))
  }
  @Test func concurrentGenerationIncrementsOfDifferentNodesAreAllRecorded() async throws {
    let scratch = try Scratch()
    let directory = try directory(scratch)
    let names = spec.nodes.map(\.name)
    try await withThrowingTaskGroup(of: Void.self) { group in
      for name in names { group.addTask { try directory.advanceGenerations(past: [name: 2]) } }
      try await group.waitForAll()
    }
    let hosts = try directory.keys(for: spec).all.hosts
    #expect(names.map { hosts[$0]?.generation } == names.map { _ in 3 })
  }

  @Test(arguments: [true, false]) func creatorsUserKeyIsRevokedWithTheirListedKey(isListed: Bool)
    throws
  {
    let scratch = try Scratch()
    let lines = try ["ann", "bob"].map { try KeyPair.generate(comment: $0).publicLine }
    var spec = spec
    spec.ssh.authorizedKeys = isListed ? lines : [lines[0]]
    let made = try directory(scratch).keys(for: spec, personalKey: lines[1] + "\n").all
    let user = try #require(AuthorizedKey(made.userPublicLine))
    let revocations = try lines.map { Set([try #require(AuthorizedKey($0)).fingerprint]) }
    #expect(revocations.map(user.isRevoked) == [false, isListed])
  }
}
