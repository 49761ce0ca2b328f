import Foundation
import Testing

@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSandboxes

/// Tests that dcosforge and `ssh-keygen` can read each other's key files.
@Suite(.limited(.io)) struct KeyPairTests {
  @Test(.needs(.ssh)) func sshKeygenReadsGeneratedPrivateKeyFile() async throws {
    let scratch = try Scratch()
    let pair = try KeyPair.generate(comment: "dcosforge demo")
    try PrivateFile.write(pair.privateKeyFile.utf8, to: scratch.file("key"))
    let line = try await Programs.openSSH("ssh-keygen", ["-y", "-f", scratch.file("key")])
    #expect(line == CommandResult(status: .exited(0), standardOutput: pair.publicLine + "\n"))
    let list = try await Programs.openSSH("ssh-keygen", ["-l", "-f", scratch.file("key")])
    #expect(list.standardOutput == "256 \(pair.fingerprint) dcosforge demo (ED25519)\n")
  }

  @Test(.needs(.ssh)) func keyPairParsesEd25519FileFromSSHKeygen() async throws {
    let scratch = try Scratch()
    let path = scratch.file("key")
    _ = try await Programs.openSSH(
      "ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-C", "a comment", "-f", path])
    let pair = try #require(try PrivateFile.read(path)).withText { text in
      try KeyPair(privateKeyFile: text)
    }
    let line = try String(contentsOfFile: path + ".pub", encoding: .utf8)
    #expect(pair.publicLine + "\n" == line)
  }

  @Test(
    .needs(.ssh),
    arguments: [
      (["-t", "ed25519", "-N", "secret"], "passphrase"),
      (["-t", "rsa", "-b", "1024", "-N", ""], "ssh-rsa"),
      (["-t", "rsa", "-b", "1024", "-m", "PEM", "-N", ""], "format"),
    ])
  func encryptedRSAOrPEMKeyIsRejectedWithReason(_ options: [String], _ word: String) async throws {
    let scratch = try Scratch()
    let path = scratch.file("key")
    _ = try await Programs.openSSH("ssh-keygen", ["-q", "-f", path] + options)
    let error = #expect(throws: ForgeError.self) {
      try KeyPair.stored(at: path, comment: "")
    }
    #expect(error?.category == .configuration)
    #expect(error?.observed.contains(word) == true, "\(String(describing: error))")
    #expect(error?.subject == path)
  }
}

extension [UInt8] {
  fileprivate func withText<Value>(_ body: (String) throws -> Value) rethrows -> Value {
    try body(String(decoding: self, as: UTF8.self))
  }
}
