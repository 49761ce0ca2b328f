import Foundation
import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the script that adds a key to `authorized_keys`.
@Suite(.limited(.io), .needs(.sandbox)) struct AuthorizeScriptTests {
  private static let key = Samples.publicLine(7)
  private static let file = "root/.ssh/authorized_keys"

  private struct Authorized: Decodable { var state: String }

  private func sandbox() throws -> NodeSandbox {
    let sandbox = try NodeSandbox()
    try sandbox.link(["chown", "sync"])
    try sandbox.write(
      "etc/passwd",
      "root:x:0:0:root:/root:/bin/bash\nforge:x:1000:1000::/home/forge:/bin/bash\n")
    try sandbox.makeDirectory("home/forge")
    return sandbox
  }

  private func authorize(
    _ sandbox: NodeSandbox, _ key: String = key, account: String = "root", claim: String? = nil,
    before: String = ""
  ) async throws -> String {
    let result = try await sandbox.run(
      AuthorizeRequest(key: key, account: account, claim: claim).script, before: before)
    let reply: Authorized = try NodeReport(result, of: "letting in")
      .record("authorized")
    return reply.state
  }

  private func mode(_ sandbox: NodeSandbox, _ path: String) throws -> (mode: Int, owner: Int) {
    let attributes = try FileManager.default.attributesOfItem(
      atPath: sandbox.root.appendingPathComponent(path).path)
    return (
      try #require(attributes[.posixPermissions] as? Int),
      try #require(attributes[.ownerAccountID] as? Int)
    )
  }

  @Test func sshKeyIsAppendedToAuthorizedKeysOnlyOnceAndExistingKeysAreKept() async throws {
    let sandbox = try sandbox()
    try sandbox.write(Self.file, "# theirs\nssh-rsa AAAA other\n")
    #expect(try await authorize(sandbox) == "added")
    let text = "# theirs\nssh-rsa AAAA other\n\(Self.key)\n"
    #expect(sandbox.read(Self.file) == text)
    #expect(try mode(sandbox, Self.file).mode == 0o600)
    #expect(try await authorize(sandbox) == "present")
    // A key with a different comment is still the same key.
    let again = Self.key.replacingOccurrences(of: " sample", with: " other words")
    #expect(try await authorize(sandbox, again) == "present")
    #expect(sandbox.read(Self.file) == text)
  }

  @Test func authorizingAKeyReportsAMachineOfAnotherClusterAsAlreadyClaimed() async throws {
    let sandbox = try sandbox()
    let claim = "one metal1 10.1.1.49"
    #expect(try await authorize(sandbox, claim: claim) == "added")
    #expect(sandbox.read("var/lib/dcosforge/claim") == claim + "\n")
    #expect(try await authorize(sandbox, claim: claim) == "present")
    #expect(try await authorize(sandbox, claim: "two metal1 10.1.1.49") == "claimed")
    // A machine that has DC/OS but no `/var/lib/dcosforge/claim` file, which would name its
    // cluster, belongs to some other cluster.
    let other = try self.sandbox()
    try other.makeDirectory("opt/mesosphere/active/dcos-config")
    #expect(try await authorize(other, claim: claim) == "claimed")
    #expect(other.read(Self.file) == nil)
  }

  @Test func addedKeyStartsOnANewLineIfAuthorizedKeysLacksAFinalNewline() async throws {
    let sandbox = try sandbox()
    try sandbox.write(Self.file, "ssh-rsa AAAA other")
    #expect(try await authorize(sandbox) == "added")
    #expect(sandbox.read(Self.file) == "ssh-rsa AAAA other\n\(Self.key)\n")
  }

  @Test func keyIsAddedIfExistingEntryIsCommentedOutOrHasRestrictions() async throws {
    let sandbox = try sandbox()
    try sandbox.write(Self.file, "#\(Self.key)\ncommand=\"false\" \(Self.key)\n")
    #expect(try await authorize(sandbox) == "added")
    #expect(sandbox.read(Self.file)?.hasSuffix("\n\(Self.key)\n") == true)
  }

  @Test func missingSSHDirectoryAndFileAreCreatedWithPrivateModes() async throws {
    let sandbox = try sandbox()
    #expect(try await authorize(sandbox) == "added")
    #expect(sandbox.read(Self.file) == Self.key + "\n")
    #expect(try mode(sandbox, "root/.ssh").mode == 0o700)
    #expect(try mode(sandbox, Self.file).mode == 0o600)
  }

  /// sshd's `StrictModes` checks the owner of `~/.ssh` and of `authorized_keys`.
  @Test(.needs(.root)) func newSSHDirectoryAndAuthorizedKeysFileAreOwnedByTheLoginUser()
    async throws
  {
    let sandbox = try sandbox()
    #expect(try await authorize(sandbox, account: "forge") == "added")
    for path in ["home/forge/.ssh", "home/forge/.ssh/authorized_keys"] {
      #expect(try mode(sandbox, path).owner == 1000)
    }
    #expect(sandbox.read(Self.file) == nil)
  }

  @Test func authorizingAKeyFailsIfTheUserAccountDoesNotExist() async throws {
    let sandbox = try sandbox()
    let error = try await #require(throws: ForgeError.self) {
      _ = try await authorize(sandbox, account: "nobody-here")
    }
    #expect(error.observed.contains("user nobody-here does not exist"))
  }

  @Test func failedRenameKeepsOldFileAndRetryOverwritesPartialTemporaryFile() async throws {
    let sandbox = try sandbox()
    try sandbox.write(Self.file, "ssh-rsa AAAA other\n")
    try sandbox.write(Self.file + ".dcosforge", "ssh-ed255")
    try sandbox.program("usr/local/sbin/mv", "exit 1\n")
    await expectError(.step, "cannot write") { _ = try await authorize(sandbox) }
    #expect(sandbox.read(Self.file) == "ssh-rsa AAAA other\n")
    try sandbox.remove("usr/local/sbin/mv")
    #expect(try await authorize(sandbox) == "added")
    #expect(sandbox.read(Self.file) == "ssh-rsa AAAA other\n\(Self.key)\n")
    #expect(sandbox.read(Self.file + ".dcosforge") == nil)
  }

  /// Under SELinux, sshd can read `authorized_keys` only if it has the correct label.
  @Test func authorizingAKeyRestoresTheSELinuxLabelsOfTheKeyFiles() async throws {
    let sandbox = try sandbox()
    try sandbox.program("usr/local/sbin/restorecon", "echo \"restorecon $*\" >>/var/stub/calls\n")
    #expect(try await authorize(sandbox) == "added")
    #expect(
      try sandbox.takeCalls() == ["restorecon -- /root/.ssh /root/.ssh/authorized_keys"])
  }
}
