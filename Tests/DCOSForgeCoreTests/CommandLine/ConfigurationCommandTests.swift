import Foundation
import Testing

@testable import DCOSForge
@testable import ForgeConfiguration
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples

@Suite(.limited(.io)) struct ConfigurationCommandTests {
  @Test func initWritesStarterFileAndOverwritesOnlyWithForce() async throws {
    try await Executable.inDirectory { tool in
      #expect(try await tool.run("init").succeeded)
      #expect(try Samples.isStarter(tool.read("dcosforge.yaml")))
      try tool.write("mine", to: "dcosforge.yaml")
      let second = try await tool.run("init")
      #expect(second.status == .exited(ExitStatus.refused.rawValue))
      #expect(second.standardError.contains("dcosforge.yaml: file already exists"))
      #expect(try tool.read("dcosforge.yaml") == "mine")
      #expect(try await tool.run("init", "--force").succeeded)
      #expect(try Samples.isStarter(tool.read("dcosforge.yaml")))
      #expect(try await Samples.isStarter(tool.run("init", "-c", "-").standardOutput))
      let missing = try await tool.run("init", "-c", "no/such/folder")
      #expect(missing.status == .exited(3))
      #expect(missing.standardError.contains("\n  No such file or directory\n"))
    }
  }

  @Test func initWritesPrivateFilesAndAReplacedOneKeepsItsModeUnlessItGainsASecret() async throws {
    try await Executable.inDirectory { tool in
      let script = """
        exec 2>/dev/null; umask 022; modes() { stat -c %a dcosforge.yaml "$@"; }
        dcosforge init; modes genconf/cluster.yaml
        for mode in 600 664; do chmod $mode dcosforge.yaml; dcosforge init --force; modes; done
        dcosforge init --force --image https://jo:Hunter2@mirror/a.qcow2; modes
        """
      let run = try await tool.runScriptWithToolOnPath(in: script)
      #expect(run.standardOutput == "600\n600\n600\n664\n600\n", "\(run)")
    }
  }

  @Test(arguments: ["config show", "config show -o json", "render config"])
  func secretsArePrintedOnlyOnRequest(_ command: String) async throws {
    try await Executable.inDirectory { tool in
      #expect(try await tool.run("init").succeeded)
      try tool.write(
        """
        version: 1
        proxy: {url: "http://jo:Hunter2@proxy:3128"}
        image: {source: "https://mirror/a.qcow2?X=Hunter2"}
        packages:
          repositories:
            - {id: a, baseurl: "https://Hunter2@a/ https://b:Hunter2@b/", gpgcheck: false}
        """, to: "dcosforge.yaml")
      try tool.write(
        """
        exhibitor_admin_password: Hunter2
        cluster_docker_credentials: {auths: {registry: {auth: Hunter2}}}
        aws_secret_access_key: |
          Hunter2
        rexray_config: {ebs: {secretKey: Hunter2}}
        cluster_docker_registry_url: https://jo:Hunter2@registry
        dns_search: proxy.example.com
        """, to: "genconf/cluster.yaml")
      let hidden = try await tool.runInShell(command)
      #expect(hidden.standardOutput.contains("proxy:3128"))
      #expect(!hidden.standardOutput.contains("Hunter2"), "\(hidden)")
      let shown = try await tool.runInShell(command + " --show-secrets").standardOutput
      #expect(shown.contains("Hunter2") && !shown.contains("[redacted]"))
    }
  }

  @Test func initAddsMissingGenconfFilesAndKeepsExistingOnes() async throws {
    try await Executable.inDirectory { tool in
      let genconf = tool.directory.appending(path: "genconf")
      try FileManager.default.createDirectory(at: genconf, withIntermediateDirectories: true)
      try tool.write("mine", to: "dcosforge.yaml")
      try tool.write("mine", to: "genconf/config.yaml")
      let run = try await tool.run("init")
      #expect(run.succeeded && run.standardError.contains("wrote genconf/ip-detect;"))
      #expect(try tool.read("dcosforge.yaml") == "mine")
      let names = try FileManager.default.contentsOfDirectory(atPath: genconf.path())
      #expect(names.sorted() == ["config.yaml", "ip-detect"])
      #expect(try tool.read("genconf/config.yaml") == "mine")
    }
  }

  @Test func initWithForceOverwritesOnlyRegularFiles() async throws {
    try await Executable.inDirectory { tool in
      let link = tool.directory.appending(path: "link").path(percentEncoded: false)
      let pipe = tool.directory.appending(path: "pipe").path(percentEncoded: false)
      try FileManager.default.createSymbolicLink(atPath: link, withDestinationPath: "real")
      try #require(unsafe mkfifo(pipe, 0o600) == 0)
      for (place, observed) in [
        (".", "it is a directory"), ("pipe", "not a regular file"),
        ("link", "not a regular file"),
      ] {
        let run = try await tool.run("init", "--force", "-c", place)
        #expect(run.status == .exited(3))
        #expect(run.standardError.contains("\n  \(observed)\n"), "\(run.standardError)")
      }
      try tool.write("mine", to: "real")
      #expect(try await tool.run("init", "--force", "-c", "link").succeeded)
      #expect(try Samples.isStarter(tool.read("real")))
      #expect(try FileManager.default.destinationOfSymbolicLink(atPath: link) == "real")
    }
  }

  @Test func validateReportsUnknownKeyWithItsLocationAsTextAndJSON() async throws {
    try await Executable.inDirectory { tool in
      try tool.write("version: 1\nclustr: x\n", to: "bad.yaml")
      let bad = try await tool.run("validate", "-c", "bad.yaml")
      #expect(bad.status == .exited(3))
      #expect(bad.standardOutput.isEmpty)
      #expect(
        bad.standardError.hasPrefix(
          "bad.yaml:2:1: error: unknown key \"clustr\" in the cluster file"))
      #expect(!bad.standardError.contains("\u{1B}"))
      let json = try await tool.run("validate", "-c", "bad.yaml", "-o", "json")
      #expect(json.status == .exited(3))
      #expect(json.standardError.isEmpty)
      #expect(json.standardOutput.contains("\"id\" : \"unknown-key\""))
      #expect(json.standardOutput.contains("\"verdict\" : null"))
    }
  }

  @Test func clusterFileLookupPrefersOptionThenEnvironmentThenDefaultFile() async throws {
    try await Executable.inDirectory { tool in
      let builtIn = try await tool.run("validate", "-v")
      #expect(builtIn.succeeded)
      #expect(builtIn.standardOutput.contains("built-in cluster: valid, dcos_gsi with 7 nodes"))
      #expect(builtIn.standardOutput.contains("lxzk03"))
      for name in ["usual", "variable", "option"] {
        try tool.write("version: 1\ncluster: \(name)\n", to: "\(name).yaml")
      }
      try tool.write("version: 1\ncluster: usual\n", to: "dcosforge.yaml")
      #expect(try await tool.run("validate").standardOutput.contains("usual with"))
      let environment = ["DCOSFORGE_CONFIG": "variable.yaml"]
      #expect(
        try await tool.run("validate", environment: environment).standardOutput.contains(
          "variable with"))
      #expect(
        try await tool.run("validate", "-c", "option.yaml", environment: environment).standardOutput
          .contains("option with"))
      #expect(
        try await tool.run("validate", "-c", "-", input: "version: 1\ncluster: piped")
          .standardOutput
          .contains("piped with"))
      for missing in [["DCOSFORGE_CONFIG": "none"], ["DCOSFORGE_CONFIG": "."]] {
        let outcome = try await tool.run("validate", environment: missing)
        #expect(outcome.status == .exited(3))
        #expect(outcome.standardError.contains("the cluster file cannot be read"))
      }
    }
  }

  @Test func validateRejectsAnEndlessClusterFileSuchAsDevZero() async throws {
    try await Executable.inDirectory { tool in
      let outcome = try await tool.run("validate", "-c", "/dev/zero")
      #expect(outcome.status == .exited(3))
      #expect(outcome.standardError.contains("[yaml-limit]"))
    }
  }

  @Test func configShowExpandsVariablesAndConfigSchemaPrintsJSONSchema() async throws {
    try await Executable.inDirectory { tool in
      let input = "version: 1\ncluster: ${env:NAME}"
      let shown = try await tool.run(
        "config", "show", "-c", "-", input: input, environment: ["NAME": "north"])
      #expect(shown.succeeded)
      #expect(shown.standardOutput.hasPrefix("version: 1\ncluster: north\nhypervisor:\n"))
      #expect(try await tool.run("config", "show", "-c", "-", input: input).status == .exited(3))
      #expect(try await tool.run("config", "schema").standardOutput.contains("2020-12"))
    }
  }

  @Test func versionAndHelpSucceedAndInvalidArgumentsExitWithCode3() async throws {
    try await Executable.inDirectory { tool in
      let version = try await tool.run("--version").standardOutput.split(separator: "\n")
      #expect(version.first == Substring(ToolVersion.number))
      for library in ["libssh2 1.", "libcrypto 3.", "libyaml 0.", "libvirt "] {
        #expect(version.last?.contains(library) == true, "\(version)")
      }
      let help = try await tool.run("--help")
      #expect(help.succeeded)
      #expect(help.standardOutput.contains("USAGE: dcosforge"))
      for arguments in [["--nonsense"], ["validate", "-o", "xml"], ["nonsense"]] {
        let outcome = try await tool.run(arguments)
        #expect(outcome.status == .exited(3), "\(arguments)")
        #expect(outcome.standardOutput.isEmpty)
        #expect(!outcome.standardError.isEmpty)
      }
    }
  }
}
