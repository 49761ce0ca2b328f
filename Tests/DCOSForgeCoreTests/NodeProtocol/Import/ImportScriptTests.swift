@testable import ForgeGenconf
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestSupport
import Testing

/// What a master that was installed by hand says about itself.
@Suite(.enabled { await NodeSandbox.isPossible() }) struct ImportScriptTests {
  /// As `user_arguments_to_yaml` in gen/__init__.py writes it.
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
    try node.makeFolder("opt/mesosphere/packages/dcos-config--setup_ab")
    try node.makeFolder("opt/mesosphere/active")
    try node.write("opt/mesosphere/etc/user.config.full.yaml", Self.config)
    try node.write(
      "opt/mesosphere/etc/dcos-version.json",
      #"{"version": "2.3.0-dev", "dcos-variant": "enterprise"}"#)
    try node.program("opt/mesosphere/bin/detect_ip", "echo 10.1.1.49")
    try node.program("opt/mesosphere/bin/detect_ip_public", "echo 192.0.2.1")
    try node.write("etc/mesosphere/roles/master", "")
  }

  private func run(_ task: NodeTask, before: String = "") async throws -> CommandResult {
    let link =
      "ln -sfn /opt/mesosphere/packages/dcos-config--setup_ab /opt/mesosphere/active/dcos-config"
    return try await node.run(task.script, before: link + "\n" + before)
  }

  @Test func theConfigurationComesBackAsTheInstallerWouldReadIt() async throws {
    let own = try NodeDescription(try await run(.describe), on: "")
    #expect(own.dcos == .installed(.master) && own.address == Samples.address("10.1.1.49"))
    #expect(own.version == DCOSVersion(2, 3, 0) && own.about.isEnterprise && !own.about.hasRecord)
    let genconf = try RecoveredGenconf(own.files, of: "")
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

  @Test func aClaimIsWrittenOnceAndNeverReplaced() async throws {
    #expect(try AuthorizeReport(try await run(.claim("a", inputs: "x 1")), on: name).isNew)
    #expect(try !AuthorizeReport(try await run(.claim("a", inputs: "x 2")), on: name).isNew)
    #expect(try AuthorizeReport(try await run(.claim("b", inputs: "x 3")), on: name).other == "a")
    #expect(node.read("var/lib/dcosforge/installed") == "x 1\n")
    let own = try NodeDescription(try await run(.describe), on: "")
    #expect(own.about.claim == "a" && own.about.hasRecord)
  }

  @Test(arguments: [("ab", true), ("cd", false)])
  func onlyTheRunningConfigurationIsInstalled(served: String, isAccepted: Bool) async throws {
    try node.write("var/stub/served/dcos_install.sh", "list=1f")
    try node.write("var/stub/served/cluster-package-list.latest", "1f")
    try node.write(
      "var/stub/served/package_lists/1f.package_list.json", #"["dcos-config--setup_\#(served)"]"#)
    let result = try await run(
      .inspectServed(url: InstallSandbox.url), before: InstallSandbox.serve("/var/stub/served"))
    let found = try? ServedInstallation(result, url: InstallSandbox.url, on: name)
    #expect(found?.installer == (isAccepted ? SHA256Sum(hashing: Array("list=1f".utf8)) : nil))
  }
}
