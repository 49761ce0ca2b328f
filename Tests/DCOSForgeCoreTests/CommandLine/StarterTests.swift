import ForgeGenconf
import Foundation
import Testing

@testable import ForgeConfiguration
@testable import ForgeFiles
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestPlans
@testable import ForgeTestSamples

/// Tests of the options of `init`, named images, and the vendor's installers.
@Suite(.limited(.io)) struct StarterTests {
  @Test(arguments: [
    ("--masters 1 --agents 1 --dcos-version v2.2.1", "1 master, 1 agent"),
    ("--masters 5 --agents 120 --cidr 192.168.40.0/24 --memory 16G", "5 master, 120 agent"),
    ("--agents 9 --cidr 10.9.0.16/28 --image rocky-8", "3 master, 9 agent"),
    ("; dcosforge init --force --masters 1 --cidr 10.9.0.0/24", "1 master, 3 agent"),
    ("--name north --cidr 10.2.0.0/24", "north"), ("; dcosforge validate --genconf genconf", "3 m"),
    ("; sed -i 's/dcos_gsi/south/; s/10.1.1/10.3.0/; s/zk0.1-3./zk01/' dcosforge.yaml", "1 master"),
  ])
  func initWritesClusterFileAndGenconfThatPassStrictValidation(_ options: String, _ summary: String)
    async throws
  {
    try await Executable.inDirectory { tool in
      let result = try await tool.runScriptWithToolOnPath(
        in: "dcosforge init \(options); dcosforge validate --strict")
      #expect(result.succeeded && result.standardOutput.contains(summary), "\(result)")
    }
  }

  @Test(arguments: [
    "--masters 2", "--agents 9000", "--memory 8", "--cidr 10.1.1.0/29", "--cidr 10.1.1.5/24",
    "--image centos7", "--name North",
  ])
  func initNamesInvalidOptionAndWritesNothing(_ option: String) async throws {
    try await Executable.inDirectory { tool in
      let words = option.split(separator: " ").map(String.init)
      let result = try await tool.run(["init"] + words)
      #expect(result.status == .exited(3) && result.standardError.contains(words[0]), "\(result)")
      #expect((try? tool.read("dcosforge.yaml")) == nil)
    }
  }

  @Test func genconfFromInitHasNoAddressesAndIsEquivalentToTheExampleFiles() async throws {
    try await Executable.inDirectory { tool in
      _ = try await tool.run("init")
      let written = try tool.read("genconf/cluster.yaml") + tool.read("genconf/ip-detect")
      #expect(!written.contains(/dcos_gsi|10\.\d/))
      var spec = try #require(readClusterFile(try tool.read("dcosforge.yaml")).cluster)
      spec.dcos.genconf = tool.directory.appending(path: "genconf").path
      let old = ShippedGenconf.files.map(\.bytes)
      let inputs = [
        try GenconfDirectory.filled(for: spec),
        GenconfFiles(config: old[0], ipDetect: String(decoding: old[1], as: UTF8.self)),
      ].map { GenerationInputs(spec.dcos.version, installer: nil, $0) }
      #expect(inputs[0] == inputs[1])
    }
  }

  @Test func initAddsTheUsersPublicKeyToAuthorizedKeys() async throws {
    try await Executable.inDirectory { tool in
      let without = try await tool.runScriptWithToolOnPath(in: "export HOME=$PWD; dcosforge init")
      #expect(without.standardOutput.contains("Found no key in ~/.ssh/id_ed25519.pub"))
      let key = Samples.publicLine(7) + " \"${x}\" #"
      let with = try await tool.runScriptWithToolOnPath(
        in: "export HOME=$PWD; mkdir .ssh; echo '\(key)' >.ssh/id_ed25519.pub; "
          + "dcosforge init --force")
      #expect(with.standardOutput.contains("Listed ~/.ssh/id_ed25519.pub"))
      #expect(readClusterFile(try tool.read("dcosforge.yaml")).cluster?.ssh.authorizedKeys == [key])
    }
  }

  @Test(arguments: [("up", 0, true), ("up", 6, true), ("destroy", 4, true), ("destroy", 0, false)])
  func initWarnsWhenClusterNameIsAlreadyInUse(lastRun: String, exit: Int, warns: Bool) async throws
  {
    let common = #""schema":1,"elapsed_ms":0,"time":"2024-01-01T00:00:00.000Z""#
    try await Executable.inDirectory { tool in
      let result = try await tool.runScriptWithToolOnPath(
        in: """
          export DCOSFORGE_STATE_DIR=$PWD/state; umask 077; mkdir -p state/dcos_gsi
          dcosforge init -c first/dcosforge.yaml
          cat >state/dcos_gsi/journal.ndjson <<END
          {\(common),"event":"run-started","cluster":"dcos_gsi","command":"\(lastRun)","steps":1}
          {\(common),"event":"run-finished","exit":\(exit)}
          END
          dcosforge init -c second/dcosforge.yaml
          """)
      let warnings = result.standardOutput.ranges(of: "already have a cluster named dcos_gsi")
      #expect(result.succeeded && warnings.count == (warns ? 1 : 0), "\(result)")
    }
  }

  @Test(arguments: ["  ", "# laptop"]) func initSkipsBlankAndCommentLinesInPublicKeyFile(
    line: String
  ) throws {
    let key = Samples.publicLine(7)
    var starter = try Starter()
    starter.authorize("\(line)\n\(key)\n")
    #expect(readClusterFile(starter.text).cluster?.ssh.authorizedKeys == [key])
  }

  @Test func imageSourceInTheClusterFileOverridesTheImageName() throws {
    func source(_ keys: String) throws -> ArtifactSource {
      let cluster = readClusterFile("version: 1\nimage: {\(keys)}").cluster
      return Artifacts.effective(try #require(cluster).image.source)
    }
    #expect(try source("name: rocky-8") == CloudImage.rocky8.source)
    #expect(try source("name: rocky-8, source: mine.qcow2") == ArtifactSource("/base/mine.qcow2"))
    #expect(try source("") == ArtifactSource("/base/images/node.qcow2"))
    var present = ArtifactSource("/dev/null")
    present.fallbackURL = "http://127.0.0.1/"
    #expect(Artifacts.effective(present) == present)
    #expect(CloudImage.allCases.allSatisfy { $0.source.sha256 != nil })
  }

  @Test func installerForADifferentDCOSVersionCausesAWarning() throws {
    let stale = Samples.starter.replacing("version: 1.11.2", with: "version: 1.13.9")
    #expect(readClusterFile(stale).findings.map(\.id) == ["installer-release"])
    var wanted = Samples.wanted()
    wanted.installer.sum = try #require(
      SHA256Sum("95a16dfae5bd4da83235f27f82caede4105a9e6b63fcbc9ca7f11e8f794eebbd"))
    let plan = Planner(wanted, observed: Samples.empty).plan()
    #expect(
      plan.warnings.contains { $0.contains("checksum of DC/OS 2.0.0") } && plan.refusals.isEmpty)
  }
}
