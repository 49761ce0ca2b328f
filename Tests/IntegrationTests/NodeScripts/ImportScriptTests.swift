import Testing

@testable import ForgeGenconf
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the scripts that `import` runs on a master that dcosforge did not install.
@Suite(.limited(.io), .needs(.sandbox)) struct ImportScriptTests {
  /// A sample in the format of `user_arguments_to_yaml` in DC/OS's gen/__init__.py.
  private static let config = """
    "cluster_name": |-
      Zürich 1
    "dns_search": ""
    "ip_detect_public_filename": |-
      /home/jo/public.sh
    "master_list": |-
      ["10.1.1.49", "10.1.1.50"]
    "oauth_enabled": |-
      true
    "resolvers": |-
      ["8.8.8.8","1.1.1.1"]

    """

  private let sandbox: InstallSandbox
  private var node: NodeSandbox { sandbox.node }
  private let name = Samples.name("lxzk01")

  init() throws {
    sandbox = try InstallSandbox()
    try node.link(["find"])
    try node.makeDirectory("opt/mesosphere/packages/dcos-config--setup_ab")
    try node.makeDirectory("opt/mesosphere/active")
    try node.write("opt/mesosphere/etc/user.config.full.yaml", Self.config)
    try node.write(
      "opt/mesosphere/etc/dcos-version.json",
      #"{"version": "2.3.0-dev", "dcos-variant": "enterprise"}"#)
    try node.program("opt/mesosphere/bin/detect_ip", "echo 10.1.1.49")
    try node.program("opt/mesosphere/bin/detect_ip_public", "echo 192.0.2.1")
    try node.write("etc/mesosphere/roles/master", "")
  }

  private func run(_ task: any NodeTask, before: String = "") async throws -> CommandResult {
    let link =
      "ln -sfn /opt/mesosphere/packages/dcos-config--setup_ab /opt/mesosphere/active/dcos-config"
    return try await node.run(task.script, before: link + "\n" + before)
  }

  @Test func configurationIsRecoveredInFormatThatInstallerAccepts() async throws {
    let own = try NodeDescription(try await run(DescriptionRequest()), on: Samples.name("n"))
    #expect(own.dcos == .installed(.master) && own.address == Samples.address("10.1.1.49"))
    #expect(
      own.active.version == DCOSVersion(2, 3, 0) && own.about.isEnterprise && !own.about.hasRecord)
    let genconf = try RecoveredGenconf(own.active.files, of: "")
    #expect(
      String(decoding: genconf.config, as: UTF8.self) == """
        cluster_name: "Z\\xFCrich 1"
        dns_search: ''
        ip_detect_public_filename: 'genconf/ip-detect-public'
        master_list:
        - '10.1.1.49'
        - '10.1.1.50'
        oauth_enabled: 'true'
        resolvers: '["8.8.8.8","1.1.1.1"]'

        """)
    #expect(genconf.scripts.keys.sorted() == ["ip-detect", "ip-detect-public"])
    #expect(genconf.masters.map(\.description) == ["10.1.1.49", "10.1.1.50"])
  }

  private func claim(_ adoption: Adoption) async throws -> AuthorizeReport {
    try AuthorizeReport(try await run(adoption), on: name)
  }

  @Test func clusterLockIsWrittenOnlyToAnAdoptedNodeAndNeverOverwritesAnotherRunsLock() async throws
  {
    try node.link(["flock"])
    func lease(_ uuid: String) -> Lease {
      let holder = LockHolder(user: "ops", host: "desk", pid: 7, command: "up", since: 5)
      return Lease(
        cluster: "a", uuid: uuid, holder: holder, origin: "x 'y' $z", renewalCount: 2, renewed: 9)
    }
    func send(_ request: LeaseRequest) async throws -> Lease? {
      let report = try MaintenanceReport(try await run(request), on: name)
      return Lease(line: report.detail, of: "a")
    }
    #expect(try await send(.write(lease("one"))) == nil)
    _ = try await claim(Adoption(claim: "a"))
    #expect(try await send(.write(lease("one"))) == lease("one"))
    for request in [LeaseRequest.write(lease("two")), .remove(uuid: "two"), .read] {
      #expect(try await send(request) == lease("one"))
    }
    #expect(try await send(.remove(uuid: "one")) == nil)
  }

  @Test func nodesOwningClusterIsChangedOnlyWhenRequestNamesCurrentOwner() async throws {
    #expect(try await claim(Adoption(claim: "a", inputs: "x 1")).isNew)
    #expect(try await !claim(Adoption(claim: "a", inputs: "x 2")).isNew)
    var other = Adoption(claim: "b", inputs: "x 3")
    #expect(try await claim(other).other == "a")
    #expect(node.read("var/lib/dcosforge/installed") == "x 1\n")
    other.oldClaim = "a"
    other.oldInputs = "x 1"
    other.id = "id"
    #expect(try await claim(other).isNew)
    let own = try NodeDescription(try await run(DescriptionRequest()), on: Samples.name("n"))
    #expect(own.about.claim == "b" && own.about.hasRecord)
    #expect(own.active.record.inputs == "x 3" && own.active.record.recordedID == "id")
  }

  @Test(arguments: [
    ("2.3.0-dev", "ab", false), ("2.3.0-dev", "cd", true), ("2.2.1", "ab", true),
  ])
  func healthScriptPrintsDCOSConfigurationOnlyIfItDiffersFromTheRecordedOne(
    release: String, id: String, isPrinted: Bool
  ) async throws {
    var adoption = Adoption(claim: "a", inputs: "version \(release)\nx 1")
    adoption.id = "dcos-config--setup_\(id)"
    _ = try await claim(adoption)
    let request = HealthRequest(role: .agent, address: Samples.address("127.0.0.1"), seconds: 60)
    let output = try await run(request).standardOutput
    let active = ActiveConfiguration(NodeReport(reading: output))
    #expect(active?.files["config"] == (isPrinted ? Array(Self.config.utf8) : nil))
  }

  @Test func editedIPDetectIsRecoveredTogetherWithItsOriginal() async throws {
    try node.write(
      "opt/mesosphere/etc/expanded.config.json",
      #"{"ip_detect_contents":"'#!/bin/sh\n\n  echo \"a\"\n\n  '\n","provider":"onprem"}"#)
    var adoption = Adoption(claim: "a", inputs: "version 2.3.0-dev\nx 1")
    adoption.id = "dcos-config--setup_ab"
    _ = try await claim(adoption)
    let request = HealthRequest(role: .agent, address: Samples.address("127.0.0.1"), seconds: 60)
    let result = try await run(
      request, before: "touch -d tomorrow /opt/mesosphere/bin/detect_ip")
    let active = try #require(ActiveConfiguration(NodeReport(reading: result.standardOutput)))
    let genconf = try RecoveredGenconf(active.files, of: "")
    #expect(genconf.originalScripts["genconf/ip-detect"] == Array("#!/bin/sh\necho \"a\"\n".utf8))
    #expect(genconf.scripts["ip-detect"] == active.files["detect_ip"])
  }

  /// The sample follows the format that `json_prettyprint` in DC/OS's pkgpanda/util.py writes.
  @Test(arguments: [("", "onprem"), ("ee", "onprem"), ("", "aws")])
  func editionAndProviderAreReadFromExpandedConfiguration(variant: String, provider: String)
    async throws
  {
    try node.write("opt/mesosphere/etc/dcos-version.json", #"{"version": "1.11.12"}"#)
    try node.write(
      "opt/mesosphere/etc/expanded.config.json",
      "{\n  \"bootstrap_variant\":\"\(variant)\",\n  \"provider\":\"\(provider)\"\n}")
    try node.write("etc/mesosphere/roles/\(provider)_master", "")
    let own = try NodeDescription(try await run(DescriptionRequest()), on: Samples.name("n"))
    #expect(own.dcos == .installed(.master) && own.about.isEnterprise == (variant == "ee"))
    #expect(own.about.provider == (provider == "aws" ? "aws" : ""))
  }

  @Test func detectIPRunsInTheEnvironmentOfDCOS() async throws {
    try node.write("opt/mesosphere/environment", "# Pkgpanda\nOWN=10.1.1.7\n")
    try node.program("opt/mesosphere/bin/own-address", "echo $OWN")
    try node.program("opt/mesosphere/bin/detect_ip", "own-address")
    let own = try NodeDescription(try await run(DescriptionRequest()), on: Samples.name("n"))
    #expect(own.address == Samples.address("10.1.1.7"))
  }

  @Test func listOfCustomCheckProgramsExcludesPkginfoFile() async throws {
    let none = try NodeDescription(try await run(DescriptionRequest()), on: Samples.name("n"))
      .active
    #expect(!none.hasCheckDirectory)
    try node.write("opt/mesosphere/active/custom-check-bins/pkginfo.json", "{}")
    let empty = try NodeDescription(try await run(DescriptionRequest()), on: Samples.name("n"))
      .active
    #expect(empty.hasCheckDirectory && empty.checkPrograms.isEmpty)
    try node.write("opt/mesosphere/active/custom-check-bins/disk", "x")
    let own = try NodeDescription(try await run(DescriptionRequest()), on: Samples.name("n"))
    #expect(own.active.checkPrograms == ["disk": SHA256Sum(hashing: Array("x".utf8))])
  }

  @Test func bootstrapURLPasswordAppearsInNoArgumentOrErrorMessage() async throws {
    try node.program("usr/local/bin/curl", #"echo "$*" >>/var/arguments; exit 7"#)
    let url = "http://jo:s3cret@10.1.1.8:8080"
    let result = try await run(ServedInstallationRequest(url: url))
    let error = #expect(throws: ForgeError.self) {
      try ServedInstallationRequest(url: url).report(of: result, on: name)
    }
    #expect(error?.summary == "cannot download http://10.1.1.8:8080/dcos_install.sh")
    #expect(node.read("var/arguments")?.contains("s3cret") == false)
  }

  @Test(arguments: [("ab", true), ("cd", false)])
  func servedInstallerIsAcceptedOnlyIfItMatchesActiveConfiguration(served: String, isAccepted: Bool)
    async throws
  {
    try node.write("var/stub/served/dcos_install.sh", "list=1f")
    try InstallSandbox.publish(
      ["dcos-config--setup_\(served)", "mesos--1"], in: "var/stub/served", of: node)
    let result = try await run(
      ServedInstallationRequest(url: InstallSandbox.url),
      before: InstallSandbox.serve("/var/stub/served"))
    let found = try? ServedInstallationRequest(url: InstallSandbox.url).report(of: result, on: name)
    #expect(try found?.files == (isAccepted ? InstallSandbox.checksums(of: node) : nil))
  }
}
