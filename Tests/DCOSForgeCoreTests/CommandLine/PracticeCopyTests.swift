import Foundation
import Testing

@testable import ForgeConfiguration
@testable import ForgeGenconf
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples

/// Tests of `init --from`, which writes the files for a practice copy of a cluster.
@Suite(.limited(.io)) struct PracticeCopyTests {
  private static let file = """
    version: 1
    cluster: prod_eu
    network: {cidr: 10.201.1.0/24}
    dcos: {version: 1.13.9}
    packages: {docker: {version: 18.06.3}}
    nodes:
      - {names: boot, role: bootstrap, address: 10.201.1.2}
      - {names: "m[1-5]", role: master, address: 10.201.1.10}
      - {names: "a[1-4]", role: agent, address: 10.201.1.20, attributes: ["rack:r1"]}
      - {names: gpu, role: agent, address: 10.201.1.30, attributes: ["gpu:yes"]}
      - {names: "p[1-2]", role: public_agent, address: 10.201.1.40}

    """

  private static let config = """
    aws_access_key_id: original-id
    aws_region: original-region
    aws_secret_access_key: original-key
    bootstrap_url: http://10.203.1.7:8080
    cluster_docker_registry_url: http://10.201.1.20:5000
    cluster_name: original
    exhibitor_address: original.example.com
    exhibitor_admin_password: kept-password
    exhibitor_explicit_keys: 'true'
    exhibitor_storage_backend: aws_s3
    gc_delay: |-
      5days
    ip_detect_public_filename: genconf/original
    master_discovery: master_http_loadbalancer
    num_masters: '5'
    oauth_enabled: 'false'
    resolvers: '["10.202.1.53"]'
    rexray_config: '{"rexray": {"service": "original"}}'
    s3_bucket: original-bucket
    s3_prefix: original-prefix
    ssh_user: original
    telemetry_enabled: 'false'

    """

  private static let command = "dcosforge init --from dcosforge.yaml -c practice/dcosforge.yaml"

  private func withOriginal(_ body: (Executable) async throws -> Void) async throws {
    try await Executable.inDirectory { tool in
      _ = try await tool.runScriptWithToolOnPath(
        in: "mkdir -p genconf/check_bins; touch genconf/check_bins/disk")
      try tool.write(Self.file, to: "dcosforge.yaml")
      try tool.write(Self.config, to: "genconf/cluster.yaml")
      try tool.write("#!/bin/sh\necho original\n", to: "genconf/ip-detect")
      try await body(tool)
      #expect(try tool.read("dcosforge.yaml") == Self.file)
      #expect(try tool.read("genconf/cluster.yaml") == Self.config)
    }
  }

  private func spec(_ text: String) throws -> ClusterSpec {
    try #require(readClusterFile(text).cluster)
  }

  private func practice(_ config: String, of source: ClusterSpec) throws -> PracticeCopy {
    try PracticeCopy(of: source, config: Array(config.utf8), file: "cluster.yaml")
  }

  @Test func copySharesTheOriginalsInstallerOnlyForTheSameVersion() async throws {
    try await withOriginal { tool in
      try tool.write("", to: "dcos_generate_config.sh")
      for (option, isShared) in [("", true), (" --force --dcos-version 2.0.6", false)] {
        #expect(try await tool.runScriptWithToolOnPath(in: Self.command + option).succeeded)
        let installer = try spec(tool.read("practice/dcosforge.yaml")).dcos.installer
        #expect(FileManager.default.fileExists(atPath: installer.location) == isShared)
      }
    }
  }

  @Test func copyIsValidAndOmitsTheOriginalsAddressesAndCloudSettings() async throws {
    try await withOriginal { tool in
      let result = try await tool.runScriptWithToolOnPath(
        in: """
          \(Self.command)
          dcosforge validate -c practice/dcosforge.yaml
          cd practice/genconf
          stat -c '%a %n' cluster.yaml check_bins/disk
          """)
      #expect(result.succeeded, "\(result)")
      for part in ["s3_bucket, s3_prefix", "next: dcosforge validate -c", "600 cluster.yaml"] {
        #expect(result.standardOutput.contains(part), "\(result)")
      }
      let config = try tool.read("practice/genconf/cluster.yaml")
      let values = config.split(separator: "\n").filter { !$0.hasPrefix("#") }.joined()
      for part in ["kept-password", "5days", "10.202.1.53"] { #expect(values.contains(part)) }
      for part in ["original", "10.201.", "aws_s3", "master"] { #expect(!values.contains(part)) }
      #expect(try tool.read("practice/genconf/ip-detect").contains("peer=${FIRST_MASTER"))
      let cluster = try spec(tool.read("practice/dcosforge.yaml"))
      #expect(cluster.name == "prod_eu-practice" && cluster.network.name == cluster.name)
      #expect(cluster.dcos.version == DCOSVersion(1, 13, 9))
      #expect(cluster.packages.dockerVersion == "18.06.3")
      #expect(NodeRole.allCases.map { cluster.nodes($0).count } == [1, 5, 3, 1])
      #expect(cluster.nodes(.agent).flatMap(\.attributes) == ["rack:r1", "gpu:yes", "rack:r1"])
      #expect(cluster.nodes.allSatisfy { $0.name.description.hasPrefix("prod-eu-practice-") })
    }
  }

  @Test func initFromAppliesMasterAgentAndCIDROptionsAndOverwritesOnlyWithForce() async throws {
    try await withOriginal { tool in
      let second = try await tool.runScriptWithToolOnPath(in: "\(Self.command); \(Self.command)")
      #expect(second.status == .exited(ExitStatus.refused.rawValue), "\(second)")
      let forced = try await tool.runScriptWithToolOnPath(
        in: """
          \(Self.command) --force --masters 1 --agents 0 --cidr 192.168.9.0/29
          dcosforge validate -c practice/dcosforge.yaml
          """)
      #expect(forced.succeeded, "\(forced)")
      let cluster = try spec(tool.read("practice/dcosforge.yaml"))
      #expect(NodeRole.allCases.map { cluster.nodes($0).count } == [1, 1, 0, 1])
      #expect(cluster.network.cidr.description == "192.168.9.0/29")
    }
  }

  @Test(arguments: [
    "--cidr 10.201.1.128/25", "--cidr 10.202.0.0/16", "--cidr 10.203.1.0/24", "--cidr 9.1.1.0/24",
    "--cidr 172.29.1.0/24", "--agents=-1",
  ])
  func initFromNamesInvalidOptionAndWritesNothing(_ option: String) async throws {
    try await withOriginal { tool in
      let result = try await tool.runScriptWithToolOnPath(in: "\(Self.command) \(option)")
      #expect(result.status == .exited(3), "\(result)")
      #expect(result.standardOutput.contains(String(option.prefix(6))), "\(result)")
      #expect((try? tool.read("practice/genconf/cluster.yaml")) == nil)
    }
  }

  @Test(arguments: [
    ("true", "dcosforge.yaml"), ("true", "other.yaml"), ("true", "genconf/cluster.yaml"),
    ("ln -s . p", "p/other.yaml"), ("mkdir p; ln -s ../dcosforge.yaml p/c.yaml", "p/c.yaml"),
    ("mkdir -p p/genconf; ln -s ../../genconf/cluster.yaml p/genconf/", "p/c.yaml"),
  ])
  func initFromRefusesToOverwriteTheOriginalsFilesEvenThroughSymlinks(
    _ setup: String, _ target: String
  ) async throws {
    try await withOriginal { tool in
      let result = try await tool.runScriptWithToolOnPath(
        in: "\(setup); dcosforge init --force --from dcosforge.yaml -c \(target)")
      #expect(result.standardOutput.contains("belongs to the original cluster"), "\(result)")
    }
  }

  @Test func copyReplacesUnreachableResolversAndDropsUnreachableProxies() throws {
    let source = try spec(Self.file)
    let other = try spec("version: 1")
    let proxies = "use_proxy: 'true'\nhttp_proxy: http://p\nno_proxy: [.corp]\nhttps_proxy: http://"
    let outside = try practice(proxies + "p\nresolvers: [169.254.169.253]", of: source)
    #expect(outside.omitted == ["resolvers"])
    let text = String(decoding: try outside.config(for: other), as: UTF8.self)
    for part in ["'10.1.1.1'", "'.corp'", "'10.1.1.8'"] { #expect(text.contains(part), "\(text)") }
    let inside = try practice(proxies + "10.201.1.2\nresolvers: [10.201.1.1]", of: source)
    #expect(inside.omitted == ["http_proxy", "https_proxy", "no_proxy", "resolvers", "use_proxy"])
  }

  @Test func networkOfCopyAvoidsAddressRangesUsedByTheOriginal() throws {
    var source = try spec(Self.file)
    source.hypervisors = []
    let wide = try practice("dcos_ucr_default_bridge_subnet: 10.0.0.0/8", of: source)
    #expect(try wide.freeNetwork().description == "192.168.201.0/24")
    #expect(try practice("{}", of: source).freeNetwork().description == "10.202.1.0/24")
    expectError(.configuration, "the DC/OS configuration cannot be parsed") {
      try practice("a: [", of: source)
    }
  }

  @Test(arguments: ["-practice", "-01234567"])
  func copyOfClusterWithMaximumLengthNameGetsADifferentValidName(_ ending: String) throws {
    var source = try spec(Self.file)
    source.name = String(repeating: "x", count: 54) + ending
    let starter = try Starter(
      copying: source, masters: nil, agents: nil, memory: nil, version: nil, cidr: "10.9.0.0/24",
      image: nil)
    #expect(try spec(starter.text).name != source.name)
  }
}
