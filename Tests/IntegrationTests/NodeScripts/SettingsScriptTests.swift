import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the scripts that change a node's authorized keys and DNS resolvers.
@Suite(.limited(.io), .needs(.sandbox)) struct SettingsScriptTests {
  private let node = Samples.name("lxb001")
  private let file = "root/.ssh/authorized_keys"
  private let lines = ["ssh-rsa AAAAown", "no-pty ssh-rsa AAAAold a", "ssh-rsa AAAAolder b"]
  private let new = "ssh-rsa AAAAnew it's $(me) %s \\"
  private let servers = ["9.9.9.9", "1.1.1.1"].map(Samples.address)

  private func sandbox() throws -> NodeSandbox {
    let sandbox = try NodeSandbox()
    try sandbox.link(["sync", "stat"])
    try sandbox.write("etc/passwd", "root:x:0:0:root:/root:/bin/bash\n")
    try sandbox.write(file, lines.joined(separator: "\n"))
    return sandbox
  }

  private func edit(_ sandbox: NodeSandbox, before: String = "") async throws -> KeysReport {
    var edit = KeyEdit(own: "AAAAown")
    edit.remove = ["AAAAown", "AAAAold", "AAAAnew"]
    edit.append = [new]
    edit.after = [new]
    let script = KeysRequest(account: "root", edit).script
    return try KeysReport(try await sandbox.run(script, before: before), on: node)
  }

  @Test func editingAuthorizedKeysKeepsUnrelatedKeysTheSymlinkAndTheFileMode() async throws {
    let sandbox = try sandbox()
    for before in ["mv /\(file) /etc/keys; chmod 640 /etc/keys; ln -s /etc/keys /\(file)", ""] {
      let report = try await edit(sandbox, before: before)
      #expect(report.file == [lines[0], lines[2], new] && report.added == [new])
    }
    let status = try await sandbox.run("readlink /\(file); stat -c %a /etc/keys")
    #expect(status.standardOutput == "/etc/keys\n640\n")
  }

  @Test func ownKeyGetsItsNewLinesInPlaceAndIsNotAuthorizedTwice() async throws {
    let sandbox = try sandbox()
    var edit = KeyEdit(own: "AAAAown")
    edit.ownLines = ["no-pty ssh-rsa AAAAown"]
    _ = try await sandbox.run(KeysRequest(account: "root", edit).script)
    let result = try await sandbox.run(
      AuthorizeRequest(key: edit.ownLines[0], account: "root").script)
    #expect(try !AuthorizeReport(result, on: node).isNew)
    #expect(sandbox.read(file) == (edit.ownLines + lines[1...] + [""]).joined(separator: "\n"))
  }

  @Test(arguments: [true, false])
  func revocationEndsEverySessionThatIsNotKnownToUseAKeyThatStays(revokes: Bool) async throws {
    let sandbox = try sandbox()
    let users = ["revoked": "root", "staying": "root", "unlogged": "root", "other": "centos"]
    let sessions = users.map { name, user in
      """
      sleep 1000 >/dev/null 2>&1 & echo $! >/\(name); echo "$! 998 sshd: \(user)@notty" >>/processes
      [ \(name) = unlogged ] ||
        echo "2027 a sshd[$!]: Accepted publickey for \(user) ssh2: RSA SHA256:\(name)" >>/journal
      """
    }
    // The script's own login and all others are children of the listener.
    let own = """
      printf '%s\\n' '998 1 sshd: /usr/sbin/sshd [listener]' '999 998 sshd: root@notty' \\
        "$$ 999 bash" >>/processes; echo 999 >/own

      """
    try sandbox.program("usr/local/sbin/ps", "cat /processes\n")
    try sandbox.program("usr/local/sbin/journalctl", "cat /journal\n")
    var edit = KeyEdit(own: "AAAAown")
    edit.ending = revokes ? ["SHA256:revoked"] : []
    let script =
      own + "kill() { grep -lx \"$1\" /own /\(users.keys.joined(separator: " /")) >>/killed; }\n"
      + KeysRequest(account: "root", edit).script
    // The sandbox's own shell is process 1, which has no parent.
    let result = try await sandbox.run(
      "bash -c \(script.shellQuoted); exit $?", before: sessions.joined(separator: "\n"))
    #expect(result.succeeded)
    let killed = (sandbox.read("killed") ?? "").split(separator: "\n").sorted()
    #expect(killed == (revokes ? ["/revoked", "/unlogged"] : []))
  }

  @Test func replacingTheHostKeyKeepsItsModeAndReloadsSSHD() async throws {
    let sandbox = try sandbox()
    let key = String(HostKey.privatePath.dropFirst())
    try sandbox.write(key, "old\n")
    try sandbox.write(String(HostKeyRequest.uploadPath.dropFirst()), "new\nkey\n")
    try sandbox.program("usr/local/sbin/systemctl", "echo \"$@\" >/etc/ssh/called\n")
    for before in ["chmod 640 /\(key)", ""] {
      let result = try await sandbox.run(HostKeyRequest(new).script, before: before)
      try HostKeyRequest(new).report(of: result, on: node)
      #expect(sandbox.read(key) == "new\nkey\n" && sandbox.read(key + ".pub") == new + "\n")
    }
    let status = try await sandbox.run("stat -c %a /\(key); cat /etc/ssh/called; ls /etc/ssh")
    #expect(status.standardOutput.hasPrefix("640\nreload ssh"))
    #expect(!status.standardOutput.contains("dcosforge"))
  }

  @Test func listingAuthorizedKeysReturnsAllOf300RSA4096Keys() async throws {
    let sandbox = try sandbox()
    let line = "ssh-rsa \(String(repeating: "A", count: 716)) jo@example.org\n"
    try sandbox.write(file, String(repeating: line, count: 300))
    let result = try await sandbox.run(KeysRequest(account: "root").script)
    #expect(try KeysReport(result, on: node).file.count == 300)
  }

  @Test func authorizedKeyIsRevokedEvenWhenTheNodesDiskIsFull() async throws {
    let sandbox = try sandbox()
    try sandbox.program("usr/local/sbin/cp", "echo 'No space left on device' >&2; exit 1\n")
    await expectError(.step, "No space left on device") { _ = try await edit(sandbox) }
    #expect(sandbox.read(file) == lines.joined(separator: "\n").replacing("no-pty", with: "#o-pty"))
  }

  @Test func editingAuthorizedKeysFailsAndChangesNothingIfTheClustersOwnKeyIsMissing() async throws
  {
    let sandbox = try sandbox()
    try sandbox.write(file, lines[1])
    await expectError(.step, "lacks the cluster's key") { _ = try await edit(sandbox) }
    #expect(sandbox.read(file) == lines[1])
  }

  @Test func keyScriptPrintsPublicKeysButNoSecretsFromCloudInitUserData() async throws {
    let sandbox = try sandbox()
    var spec = Samples.spec
    spec.ssh.authorizedKeys = ["from=\"a\" " + new]
    let host = ClusterKeys.Host(
      key: .init(privateText: "SECRET", publicLine: "", publicBytes: []), generation: 1)
    let keys = ClusterKeys(userPublicLine: lines[0], hosts: [spec.nodes[0].name: host])
    let files = try CloudInit(spec, keys: keys).files(for: spec.nodes[0])
    try sandbox.write("var/lib/cloud/instance/user-data.txt", files["user-data"] ?? "")
    let result = try await sandbox.run(KeysRequest(account: "root").script)
    let expected = KeysReport(file: lines, seed: [lines[0]] + spec.ssh.authorizedKeys)
    #expect(try KeysReport(result, on: node) == expected)
    #expect(!result.standardOutput.contains("SECRET"))
  }

  @Test(arguments: [
    (
      "sysconfig/network-scripts/ifcfg-eth0", "DNS1=a\nDNS2=b\nDNS3=c", "DNS1=9.9.9.9\nDNS2=1.1.1.1"
    ),
    ("systemd/network/10-cloud-init-eth0.network", "DNS=a b", "DNS=9.9.9.9\nDNS=1.1.1.1"),
    (
      "network/interfaces.d/50-cloud-init", " dns-nameservers a", " dns-nameservers 9.9.9.9 1.1.1.1"
    ),
    ("NetworkManager/system-connections/cloud-init-eth0", "dns=a;", "dns=9.9.9.9;1.1.1.1;"),
  ])
  func resolversAreWrittenToResolvConfAndPersistentNetworkConfig(
    _ path: String, _ old: String, _ new: String
  ) async throws {
    let sandbox = try sandbox()
    try sandbox.write("etc/\(path)", "first\n\(old)\nlast\n")
    try sandbox.write("etc/resolv.conf", "nameserver 10.1.1.1\nsearch x\n")
    for _ in 1...2 {
      let result = try await sandbox.run(ResolversRequest(servers).script)
      #expect(try ResolversReport(result, on: node).servers == servers)
      #expect(sandbox.read("etc/\(path)") == "first\n\(new)\nlast\n")
      #expect(
        sandbox.read("etc/resolv.conf") == "search x\nnameserver 9.9.9.9\nnameserver 1.1.1.1\n")
    }
  }

  @Test func resolvConfManagedByDCOSIsLeftUnchanged() async throws {
    let sandbox = try sandbox()
    try sandbox.write("etc/resolv.conf", "nameserver 198.51.100.1\n")
    #expect(try await sandbox.run(ResolversRequest(servers).script).succeeded)
    #expect(sandbox.read("etc/resolv.conf") == "nameserver 198.51.100.1\n")
  }
}
