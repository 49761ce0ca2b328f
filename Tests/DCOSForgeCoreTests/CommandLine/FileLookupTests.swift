import Foundation
import Testing

@testable import ForgeFiles
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestHosts

/// Tests of which files the commands read, and how messages refer to them.
@Suite(.limited(.io)) struct FileLookupTests {
  private func move(_ tool: Executable, _ old: String, to new: String) throws {
    try FileManager.default.moveItem(
      at: tool.directory.appending(path: old), to: tool.directory.appending(path: new))
  }

  @Test(arguments: [
    ("dcosforge.yaml", "dcosforge.yml"), ("dcosforge.yaml", "DCOSForge.yaml.txt"),
    ("genconf/cluster.yaml", "genconf/config.yml"), ("genconf/ip-detect", "genconf/ip_detect.sh"),
  ])
  func validateReportsAMissingFileAndPointsToAFileWithASimilarName(_ name: String, _ near: String)
    async throws
  {
    try await Executable.inDirectory { tool in
      #expect(try await tool.run("init").succeeded)
      try move(tool, name, to: near)
      let result = try await tool.run("validate")
      #expect(result.status == .exited(3))
      #expect(result.standardError.contains(near.trimmingPrefix("genconf/")))
    }
  }

  @Test func relativePathsResolveAgainstTheTargetOfASymlinkedDirectory() async throws {
    try await Executable.inDirectory { tool in
      let files = FileManager.default
      let root = tool.directory.path
      try files.createDirectory(atPath: root + "/site/one", withIntermediateDirectories: true)
      try files.createSymbolicLink(atPath: root + "/link", withDestinationPath: "site/one")
      try tool.write("version: 1\nimage: {source: ../node.img}\n", to: "site/one/c.yaml")
      try tool.write("", to: "site/node.img")
      for path in ["link//c.yaml", "link/../one/./c.yaml"] {
        let result = try await tool.run("config", "show", "-c", path)
        #expect(result.standardOutput.contains("/site/node.img"), "\(result)")
      }
    }
  }

  @Test(arguments: [
    ["config", "show"], ["endpoints", "--no-check"], ["validate", "-o", "github"],
  ])
  func readOnlyCommandSaysWhenItFallsBackToTheBuiltInDefaultCluster(_ arguments: [String])
    async throws
  {
    try await Executable.inDirectory { tool in
      let result = try await tool.run(arguments)
      #expect(result.standardError.ranges(of: "using the built-in cluster dcos_gsi").count == 1)
      try tool.write("version: 1\n", to: "dcosforge.yaml")
      #expect(try await !tool.run(arguments).standardError.contains("built-in"))
    }
  }

  @Test func sarifAndGitHubOutputUseEscapedRelativePaths() async throws {
    try await Executable.inDirectory { tool in
      try FileManager.default.createDirectory(
        at: tool.directory.appending(path: "a 1#,b"), withIntermediateDirectories: false)
      #expect(try await tool.run("init", "-c", "a 1#,b/f.yaml").succeeded)
      try tool.write("cluster_name: north\n", to: "a 1#,b/genconf/cluster.yaml")
      let sarif = try await tool.run("validate", "-c", "a 1#,b/f.yaml", "-o", "sarif")
      #expect(sarif.standardOutput.contains("\"a%201%23%2Cb/genconf/cluster.yaml\""))
      let github = try await tool.run("validate", "-c", "a 1#,b/f.yaml", "-o", "github")
      #expect(github.standardOutput.hasPrefix("::warning file=a 1#%2Cb/genconf/cluster.yaml,"))
      let strict = try await tool.run("validate", "-c", "a 1#,b/f.yaml", "--strict")
      #expect(strict.status == .exited(3) && !strict.standardOutput.contains(": valid"))
    }
  }

  /// `up` must test the same script that DC/OS installs, and DC/OS converts CRLF to LF.
  @Test func genconfReadsScriptNamedByIPDetectFilenameAndNormalizesLineEndings() async throws {
    try await Executable.inDirectory { tool in
      try FileManager.default.createDirectory(
        at: tool.directory.appending(path: "scripts"), withIntermediateDirectories: false)
      try tool.write("#!/bin/sh\r\necho x\r\n", to: "scripts/detect")
      try tool.write("ip_detect_filename: /genconf/./scripts/detect\n", to: "config.yaml")
      let files = try GenconfDirectory(path: tool.directory.path(percentEncoded: false)).read()
      #expect(files.installedDetect == "#!/bin/sh\necho x\n")
      #expect(Array(files.others.keys) == ["scripts/detect"])
    }
  }
}
