import Foundation
import Testing

@testable import ForgeFiles
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes
@testable import ForgeWorkflows

extension SSHServerTests {
  /// Tests that run local script files on nodes through a real sshd.
  @Suite(.serialized) struct ScriptOverSSHTests {
    private func run(
      _ script: String, _ arguments: [String] = [], input: String? = nil
    ) async throws -> [CommandResult] {
      let cluster = try await LoopbackCluster()
      let text = Array(script.utf8)
      let spool = try Spool()
      try spool.write(text + Array((input ?? "").utf8))
      let line = try ShellCommand.running(
        script: text, named: "x.sh", arguments, hasInput: input != nil)
      defer { withExtendedLifetime(spool) {} }
      return try await Execute(
        cluster.spec, keys: cluster.keys, context: cluster.context, input: spool.content()
      ).run(line, on: cluster.spec.nodes, timeout: .seconds(60)).map { try $0.get() }
    }

    @Test func scriptRunsOnEachNodeWithItsInterpreterArgumentsAndInput() async throws {
      let script = """
        #! /usr/bin/env  -S bash -e
        printf '<%s>' "$@"; cat
        [ -n "$BASH_VERSION" ] || exit 9
        false
        echo never
        """
      let results = try await run(script, hostileWords, input: "a\nb")
      #expect(results.count == 2)
      for result in results {
        #expect(result.status == .exited(1))
        #expect(result.standardOutput == hostileWords.map { "<\($0)>" }.joined() + "a\nb")
      }
    }

    @Test func scriptWithoutShebangRunsInSh() async throws {
      // The script's temporary file is already deleted when the script runs.
      let results = try await run("cat; readlink $0 | grep -c '(deleted)$'; exit 3")
      #expect(results.map(\.status) == [.exited(3), .exited(3)])
      #expect(results.map(\.standardOutput) == ["1\n", "1\n"])
    }

    @Test(arguments: [
      ("#!/bin/sh\r\necho", "Windows"), ("\u{7F}ELF\0", "is not a script"),
      ("#!  \n", "interpreter"),
    ])
    func scriptThatIsBinaryOrHasCRLFOrEmptyShebangIsRejected(_ script: String, _ word: String) {
      let error = #expect(throws: ForgeError.self) {
        try ShellCommand.running(
          script: Array(script.utf8), named: "x", [], hasInput: false)
      }
      #expect(error?.category == .configuration && error?.summary.contains(word) == true)
    }
  }

  /// Tests of `cp -r` against a real sshd.
  @Suite(.needs(.sudo)) struct CopyDirectoriesTests {
    /// Returns a line for each path below the directory, with its mode and content or link target.
    private func content(_ directory: String) throws -> [String] {
      let files = FileManager.default
      return try files.subpathsOfDirectory(atPath: directory).sorted().map { path in
        let place = "\(directory)/\(path)"
        let facts = try files.attributesOfItem(atPath: place)
        let mode = String((facts[.posixPermissions] as? Int ?? 0), radix: 8)
        let text =
          switch facts[.type] as? FileAttributeType {
          case .typeSymbolicLink?: try files.destinationOfSymbolicLink(atPath: place)
          case .typeRegular?: try String(contentsOfFile: place, encoding: .utf8)
          default: ""
          }
        return "\(path) \(mode) \(text)"
      }
    }

    private func makeDirectory(_ cluster: LoopbackCluster) throws -> String {
      let directory = cluster.scratch.file("fol der")
      let files = FileManager.default
      try files.createDirectory(atPath: directory + "/-a/b", withIntermediateDirectories: true)
      try "x".write(toFile: directory + "/-a/b/☃", atomically: false, encoding: .utf8)
      try files.setAttributes([.posixPermissions: 0o4750], ofItemAtPath: directory + "/-a/b/☃")
      try files.createSymbolicLink(atPath: directory + "/link", withDestinationPath: "-a")
      try files.setAttributes([.posixPermissions: 0o750], ofItemAtPath: directory)
      return directory
    }

    @Test func copyToImportedNodeUsesSudoForItsOwnLoginRegardlessOfClustersSSHUser() async throws {
      let cluster = try await LoopbackCluster()
      var node = Samples.spec.nodes[1]
      node.existing = ExistingMachine(login: OperatorLogin().at("m1", user: "centos"))
      let copy = Copy(Samples.spec, keys: cluster.keys, context: cluster.context)
      #expect(copy.sudo(on: node).contains("sudo -n"))
    }

    @Test func directoryUploadThenDownloadPreservesFilesModesAndLinks() async throws {
      let cluster = try await LoopbackCluster()
      let directory = try makeDirectory(cluster)
      let wanted = try content(directory).map { $0.replacing(" 4750 ", with: " 750 ") }
      let target = cluster.scratch.file("new/there")
      let node = Array(cluster.spec.nodes.prefix(1))
      for round in 1...2 {
        let copied = try await cluster.copy.uploadAll(
          directory, to: round == 1 ? target : cluster.scratch.file("new/"), on: node,
          timeout: .seconds(60)
        ) { _, _, _ in }
        let place = round == 1 ? target : cluster.scratch.file("new/fol der")
        #expect(try copied.map { try $0.get().path } == [place])
        #expect(try content(place) == wanted)
      }
      let back = cluster.scratch.file("back")
      let download = { () async throws(ForgeError) in
        try await cluster.copy.downloadAll(
          target, from: node[0], to: back, timeout: .seconds(60)
        ) { _, _, _ in }
      }
      #expect(try await download().path == back)
      #expect(try content(back) == wanted)
      // As with `cp`, an existing target directory receives the copy under the source's name.
      #expect(try await download().path == back + "/there")
      let error = await #expect(throws: ForgeError.self) { try await download() }
      #expect(error?.summary == "already exists")
      let new = try await cluster.copy.downloadAll(
        target, from: node[0], to: cluster.scratch.file("copy") + "//", timeout: .seconds(60)
      ) { _, _, _ in }
      #expect(try new.path == cluster.scratch.file("copy") && content(new.path) == wanted)
      let excess = await #expect(throws: ForgeError.self) {
        try await cluster.copy.downloadAll(
          target, from: node[0], to: cluster.scratch.file("much"), timeout: .seconds(60),
          limit: 1000
        ) { _, _, _ in }
      }
      #expect(excess?.summary == "not enough local free space for the directory")
      #expect(!FileManager.default.fileExists(atPath: cluster.scratch.file("much")))
    }

    /// A node's archive is untrusted, and must not write outside the target or create special
    /// files.
    @Test func directoryDownloadRejectsSpecialFileAndLeavesNothing() async throws {
      let cluster = try await LoopbackCluster()
      let directory = cluster.scratch.file("evil")
      try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
      let made = unsafe mkfifo(directory + "/pipe", 0o600)
      #expect(made == 0)
      let error = await #expect(throws: ForgeError.self) {
        try await cluster.copy.downloadAll(
          directory, from: cluster.spec.nodes[0], to: cluster.scratch.file("back"),
          timeout: .seconds(60)
        ) { _, _, _ in }
      }
      #expect(error?.subject == "pipe" && error?.summary.contains("is a device") == true)
      let left = try FileManager.default.contentsOfDirectory(atPath: cluster.scratch.path)
      #expect(left == ["evil"])
    }
  }
}
