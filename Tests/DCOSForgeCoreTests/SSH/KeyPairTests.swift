import Foundation
import Testing

@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples

@Suite(.limited(.io)) struct KeyPairTests {
  @Test func sameSeedProducesTheSamePrivateKeyFileAndItParsesBack() throws {
    let seed = Array(UInt8(1)...32)
    let one = try #require(KeyPair(seed: seed, comment: "x"))
    let two = try #require(KeyPair(seed: seed, comment: "x"))
    #expect(one.privateKeyFile == two.privateKeyFile)
    #expect(KeyPair(seed: [1, 2, 3], comment: "") == nil)
    let back = try KeyPair(privateKeyFile: one.privateKeyFile)
    #expect(back.publicKey == one.publicKey)
    #expect(back.comment == "x")
  }

  @Test func publicKeyLineRoundTripsAndMalformedLinesAreRejected() throws {
    let pair = try KeyPair.generate(comment: "some one")
    #expect(HostKey.publicKey(inLine: pair.publicLine) == pair.publicKey)
    #expect(HostKey.publicKey(inLine: HostKey.line(of: pair.publicKey)) == pair.publicKey)
    let base64 = HostKey.base64(of: pair.publicKey)
    for line in [
      "", "ssh-ed25519", "ssh-rsa \(base64)", "ssh-ed25519 \(base64.dropLast(4))",
      "ssh-ed25519 A\(base64.dropFirst())B", "ssh-ed25519 !!!!", "0123456789abcdef",
      "ssh-ed25519 "
        + Data("ssh-rsa".utf8 + HostKey.blob(of: pair.publicKey).dropFirst(7))
        .base64EncodedString(),
    ] {
      #expect(HostKey.publicKey(inLine: line) == nil, "\(line)")
    }
  }

  @Test func knownHostsLineIncludesThePortOnlyIfItIsNot22() throws {
    let key = [UInt8](repeating: 7, count: 32)
    let usual = HostKey.knownHostsLine(address: "10.1.1.9", port: 22, publicKey: key)
    #expect(usual.hasPrefix("10.1.1.9 ssh-ed25519 AAAA"))
    let other = HostKey.knownHostsLine(address: "10.1.1.9", port: 2222, publicKey: key)
    #expect(other.hasPrefix("[10.1.1.9]:2222 ssh-ed25519 AAAA"))
  }

  @Test func corruptPrivateKeyFileIsRejectedOrStillYieldsTheOriginalKey() throws {
    let pair = try #require(KeyPair(seed: Array(repeating: 9, count: 32), comment: "fuzz"))
    let text = Array(pair.privateKeyFile.utf8)
    let lines = pair.privateKeyFile.split(separator: "\n")
    let inner = Array(
      try #require(Data(base64Encoded: lines.dropFirst().dropLast().joined())))
    var numbers = SeededNumbers(seed: 1)
    var refused = 0
    for round in 0..<6000 {
      var bytes = round % 2 == 0 ? text : inner
      switch round % 6 {
      case 0, 1: bytes = Array(bytes.prefix(numbers.below(bytes.count)))
      case 2, 3:
        let at = numbers.below(bytes.count)
        bytes[at] ^= UInt8(1 + numbers.below(255))
      default:
        let at = numbers.below(bytes.count)
        bytes.replaceSubrange(at..<min(at + 4, bytes.count), with: [255, 255, 255, 255])
      }
      let file: String
      if round % 2 == 0 {
        file = String(decoding: bytes, as: UTF8.self)
      } else {
        let first = "-----BEGIN OPENSSH PRIVATE KEY-----\n"
        let last = "\n-----END OPENSSH PRIVATE KEY-----\n"
        file = first + Data(bytes).base64EncodedString() + last
      }
      do {
        #expect(try KeyPair(privateKeyFile: file).publicKey == pair.publicKey)
      } catch {
        refused += 1
      }
    }
    #expect(refused > 5000)
  }

  @Test func publicKeyGivenAsAnIdentityIsNamedAsSuch() {
    expectError(.configuration, "is a public key") { _ = try KeyPair.identity(at: "/id.pub") }
  }
}
