import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the proxy, custom CA certificates and user-supplied scripts on a sandboxed node.
@Suite(.limited(.io), .needs(.sandbox, .openssl)) struct SiteScriptTests {
  private static let proxy = "http://jo:p%40ss@proxy:3128"
  private static let dropIn = "etc/systemd/system/docker.service.d/dcosforge-proxy.conf"
  private static let settings = "etc/dcosforge-proxy.env"
  private static let anchor = "etc/pki/ca-trust/source/anchors/dcosforge.crt"

  /// Creates a self-signed certificate at `/root/NAME.pem` and returns its text.
  private func certificate(_ name: String, subject: String = "ca", in sandbox: NodeSandbox)
    async throws -> String
  {
    _ = try await sandbox.run(
      "openssl req -config /host/etc/ssl/openssl.cnf -x509 -newkey ed25519 -nodes "
        + "-keyout /dev/null -subj /CN=\(subject) -out /root/\(name).pem")
    return try #require(sandbox.read("root/\(name).pem"))
  }

  private func prepared() async throws -> (NodeSandbox, Preparation) {
    let sandbox = try PrepareFixtures.sandbox()
    try sandbox.link(["openssl"])
    try sandbox.program("usr/local/sbin/update-ca-trust", "echo update-ca-trust >>/var/stub/calls")
    var preparation = PrepareFixtures.preparation()
    preparation.proxy = ProxySpec(url: Self.proxy, exceptions: ["a", ".b"])
    preparation.certificates = String(try await certificate("a", in: sandbox).dropLast())
    return (sandbox, preparation)
  }

  @Test func proxyAndCertificatesAreSetBeforeYumAndRemovedWhenUnset() async throws {
    let (sandbox, preparation) = try await prepared()
    let items = try await PrepareFixtures.prepare(sandbox, preparation)
    #expect(items["proxy"]?.state == .fixed && items["certificates"]?.state == .fixed)
    #expect(!"\(items)".contains("p%40ss"))
    let calls = try sandbox.takeCalls().filter { $0.hasPrefix("yum") || $0.hasPrefix("update-ca") }
    #expect(calls.first == "update-ca-trust" && !calls.joined().contains("p%40ss"))
    #expect(sandbox.read("var/stub/yum-proxy") == "\(Self.proxy) a,.b\n")
    #expect(sandbox.read(Self.dropIn) == "[Service]\nEnvironmentFile=/\(Self.settings)\n")
    #expect(sandbox.read(Self.settings)?.contains("HTTPS_PROXY=\"\(Self.proxy)\"\n") == true)
    #expect(sandbox.read(Self.anchor) == preparation.certificates + "\n")
    #expect(
      try await PrepareFixtures.facts(sandbox, preparation).prerequisites.filter(\.needsFix) == [])

    _ = try await PrepareFixtures.prepare(sandbox)
    #expect([Self.dropIn, Self.settings, Self.anchor].compactMap(sandbox.read) == [])
    #expect(try sandbox.takeCalls().contains("systemctl restart docker.service"))
  }

  /// `a`, `b` and `own` share a subject, and thus an OpenSSL hash. `own` is installed by hand.
  @Test func mesosTrustsConfiguredCertificatesAndKeepsManuallyAddedOnes() async throws {
    let (sandbox, first) = try await prepared()
    var preparation = first
    let directory = "/var/lib/dcos/pki/tls/certs"
    func trusted() async throws -> String {
      try await sandbox.run(
        "for name in a b c own; do openssl verify -no-CAfile -CApath \(directory) /root/$name.pem "
          + ">/dev/null && printf '%s ' $name; done"
      ).standardOutput
    }
    preparation.certificates +=
      try await "\n" + certificate("b", in: sandbox)
      + certificate("c", subject: "other", in: sandbox).dropLast()
    #expect(
      try await PrepareFixtures.prepare(sandbox, preparation)["certificates:mesos"]?.state == .fixed
    )
    #expect(try await trusted() == "a b c ")
    _ = try await certificate("own", in: sandbox)
    _ = try await sandbox.run(
      "cp /root/own.pem \(directory)/$(openssl x509 -noout -hash </root/a.pem).2")
    #expect(try await trusted() == "a b c own ")
    _ = try await PrepareFixtures.prepare(sandbox)
    #expect(try await trusted() == "own ")

    preparation.certificates = "-----BEGIN CERTIFICATE-----\nAA\n-----END CERTIFICATE-----"
    let item = try await PrepareFixtures.prepare(sandbox, preparation)["certificates:mesos"]
    #expect(item?.state == .failed && item?.detail.contains("openssl failed") == true)
  }

  @Test func proxyChangeDoesNotRestartDockerWhenDCOSIsInstalled() async throws {
    let (sandbox, preparation) = try await prepared()
    _ = try await PrepareFixtures.prepare(sandbox)
    try sandbox.write("opt/mesosphere/active/dcos-config", "")
    try sandbox.write("etc/mesosphere/roles/master", "")
    _ = try sandbox.takeCalls()
    #expect(try await PrepareFixtures.prepare(sandbox, preparation)["proxy"]?.state == .fixed)
    #expect(try !sandbox.takeCalls().contains("systemctl restart docker.service"))
  }

  @Test func onlyRootCanReadThePasswordsOfProxyAndRepositories() async throws {
    var (sandbox, preparation) = try await prepared()
    preparation.givesProxyToDCOS = true
    preparation.packages.repositories = [
      .init(id: "site", baseURL: "https://jo:p%40ss@mirror/el7", checksSignatures: false)
    ]
    let modes = "stat -c %a $(grep -rl p%40ss /etc)"
    // An earlier release left the repository's file readable.
    for before in ["", "chmod 644 /etc/yum.repos.d/*"] {
      _ = try await sandbox.run(before)
      _ = try await PrepareFixtures.prepare(sandbox, preparation)
      #expect(try await sandbox.run(modes).standardOutput == "600\n600\n")
    }
    let agent = "etc/systemd/system/dcos-mesos-slave.service.d/dcosforge-proxy.conf"
    #expect(sandbox.read(agent)?.contains(Self.settings) == true)
  }

  @Test func unitIsStaleUntilItHasRestartedWithTheConfiguredSettings() async throws {
    let (sandbox, site) = try await prepared()
    _ = try await PrepareFixtures.prepare(sandbox)
    try sandbox.write("opt/mesosphere/active/dcos-config", "")
    try sandbox.write("etc/mesosphere/roles/master", "")
    try sandbox.unit("dcos-cosmos", active: "active")
    try sandbox.program(
      "usr/local/sbin/systemctl",
      "[ \"$3\" != MainPID ] || { echo MainPID=$(cat /var/stub/pid); exit; }\n"
        + NodeStubs.systemctl)
    func stale(_ preparation: Preparation) async throws -> [String] {
      let request = FactsRequest(
        role: .master, preparation: preparation, time: TimeSettings(servers: []))
      let result = try await sandbox.run(
        request.script, before: "mount --bind /var/stub/environ /proc/1/environ")
      return try FactsReport(result, on: PrepareFixtures.node).staleUnits
    }
    let none = PrepareFixtures.preparation()
    var proxy = none
    proxy.proxy = site.proxy
    try sandbox.write("var/stub/pid", "1")
    try sandbox.write("var/stub/environ", "HTTPS_PROXY=http://own:1\0")
    #expect(try await stale(none) == [], "the operator's own proxy is left alone")
    #expect(try await stale(proxy) == ["docker.service"])
    try sandbox.write("var/stub/environ", "HTTPS_PROXY=\(Self.proxy)\0NO_PROXY=a,.b\0")
    #expect(try await stale(proxy) == [])

    var wanted = site
    wanted.givesProxyToDCOS = true
    for preparation in [wanted, none] {
      try sandbox.write("var/stub/pid", "1")
      #expect(try await stale(preparation) == ["docker.service", "dcos-cosmos.service"])
      _ = try await PrepareFixtures.prepare(sandbox, preparation)
      #expect(try await stale(preparation) == ["docker.service", "dcos-cosmos.service"])
    }
    try sandbox.write("var/stub/pid", "2")
    #expect(try await stale(none) == [])
  }

  private func run(_ script: OperatorScript, in sandbox: InstallSandbox, before: String = "")
    async throws -> ScriptReport
  {
    try ScriptReport(
      await sandbox.node.run(script.script, before: before),
      on: PrepareFixtures.node)
  }

  private static let retiredMirrorRepository =
    "[base]\nbaseurl=http://mirror.centos.org/centos/7/\n"

  @Test func outputOfUserScriptStaysOutOfTheJournal() async throws {
    let sandbox = try InstallSandbox()
    #expect(try await run(Samples.script("echo secret"), in: sandbox).output.hasPrefix("secret"))
    #expect(sandbox.node.read("var/stub/journal") == "")
  }

  @Test func repositoriesAndCertificatesAreSetUpBeforeUserScriptRuns() async throws {
    let sandbox = try InstallSandbox()
    try sandbox.node.program("usr/local/sbin/update-ca-trust", "")
    try sandbox.node.write("etc/yum.repos.d/base.repo", Self.retiredMirrorRepository)
    var spec = Samples.spec
    spec.packages = PrepareFixtures.preparation().packages
    let text = "grep -h -e baseurl -e PEM /etc/yum.repos.d/*.repo /\(Self.anchor) >/var/stub/runs"
    let script = Samples.script(text, of: spec, certificates: "PEM")
    #expect(try await run(script, in: sandbox).state == .succeeded)
    #expect(
      sandbox.runs == [
        "baseurl=http://vault.centos.org/centos/7/",
        "baseurl=file:///srv/rpm", "PEM",
      ])
  }

  @Test func userScriptDoesNotRunIfCertificatesCannotBeInstalled() async throws {
    let sandbox = try InstallSandbox()
    try sandbox.node.program("usr/local/sbin/update-ca-trust", "echo no room; exit 1")
    let error = await #expect(throws: ForgeError.self) {
      try await run(Samples.script("echo ran >/var/stub/runs", certificates: "PEM"), in: sandbox)
    }
    #expect(error?.observed.contains("no room") == true && sandbox.runs.isEmpty)
  }

  @Test func yumRepositoryAddedByUserScriptIsKeptWhenReplaceOptionIsSet() async throws {
    let sandbox = try InstallSandbox()
    try sandbox.node.write("etc/yum.repos.d/base.repo", Self.retiredMirrorRepository)
    var spec = Samples.spec
    spec.packages = PrepareFixtures.preparation().packages
    spec.packages.replacesRepositories = true
    for text in [": >epel.repo", "ls *.repo >/var/stub/runs"] {
      _ = try await run(Samples.script("cd /etc/yum.repos.d; " + text, of: spec), in: sandbox)
    }
    #expect(sandbox.runs == ["dcosforge-lab.repo", "epel.repo"])
  }

  @Test(arguments: [false, true])
  func userScriptSetupLeavesRepositoriesOfImportedNodeUnchanged(isImported: Bool) async throws {
    let sandbox = try InstallSandbox()
    try sandbox.node.write("etc/yum.repos.d/base.repo", Self.retiredMirrorRepository)
    try sandbox.node.write("opt/mesosphere/active/dcos-config", "")
    var spec = Samples.spec
    if isImported { spec.imported = ImportedSpec(clusterID: "c") }
    #expect(try await run(Samples.script("true", of: spec), in: sandbox).state == .succeeded)
    #expect(
      (sandbox.node.read("etc/yum.repos.d/base.repo") == Self.retiredMirrorRepository) == isImported
    )
  }

  @Test(arguments: [false, true])
  func userScriptSetupDisablesNoRepositoryWhenDCOSIsInstalled(isRunning: Bool) async throws {
    let sandbox = try InstallSandbox()
    try sandbox.node.write("etc/yum.repos.d/own.repo", "[own]\n")
    if isRunning { try sandbox.node.write("opt/mesosphere/active/dcos-config", "") }
    var spec = Samples.spec
    spec.packages.replacesRepositories = true
    #expect(try await run(Samples.script("true", of: spec), in: sandbox).state == .succeeded)
    #expect((sandbox.node.read("etc/yum.repos.d/own.repo") != nil) == isRunning)
  }

  @Test func userScriptRunsAgainOnlyWhenItsContentChanges() async throws {
    let sandbox = try InstallSandbox()
    var spec = Samples.spec
    spec.site.proxy = ProxySpec(url: Self.proxy)
    let line = "echo \"$DCOSFORGE_NODE $DCOSFORGE_ROLE $https_proxy it's\" >>/var/stub/runs\n"
    var first = Samples.script(line, of: spec)
    let second = Samples.script("#!/bin/sh\n" + line)
    #expect(try await run(first, in: sandbox).state == .succeeded)
    first.attempt.run += 1
    #expect(try await run(first, in: sandbox).state == .current)
    #expect(try await run(second, in: sandbox).state == .succeeded)
    #expect(sandbox.runs == ["lxzk01 master \(Self.proxy) it's", "lxzk01 master  it's"])
    #expect(sandbox.node.read("var/lib/dcosforge/scripts/current") == nil)
    #expect(try await PrepareFixtures.facts(sandbox.node).scripts == [first.digest, second.digest])
  }

  @Test func failedUserScriptReportsItsOutputAndRunsAgainNextTime() async throws {
    let sandbox = try InstallSandbox()
    var script = Samples.script("echo ran >>/var/stub/runs; echo no licence >&2; exit 3\n")
    for number: Int64 in [1, 1, 2] {
      script.attempt.run = number
      let error = try await run(script, in: sandbox).failure(of: script, on: PrepareFixtures.node)
      #expect(
        error?.summary == "script a.sh exited with status 3"
          && error?.observed.hasPrefix("no licence") == true)
    }
    #expect(sandbox.runs.count == 2)
  }

  @Test func userScriptRunsOnlyOnceDespiteLostConnection() async throws {
    let sandbox = try InstallSandbox()
    let script = Samples.script(
      "echo ran >>/var/stub/runs\n" + InstallSandbox.waitUntilLogIsFollowed)
    let lost = try sandbox.simulateLostConnection(
      script.script, unit: "dcosforge-script")
    #expect(try await run(script, in: sandbox, before: lost).state == .succeeded)
    #expect(sandbox.runs == ["ran"])
  }
}
