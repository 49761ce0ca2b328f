import Testing

@testable import ForgeConfiguration
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestSamples

/// Tests of cluster files with the variations and mistakes of typing, pasting and saving.
@Suite(.limited(.cpu)) struct SpellingTests {
  private func read(_ text: String) -> ClusterFileReader.Reading {
    ClusterFileReader(environment: ["HOME": "/home/op", "PASSWORD": "Hunter2Hunter2"])
      .read(Array("version: 1\n\(text)\n".utf8), file: "f", baseDirectory: "/base")
  }

  private static func nodes(_ agent: String, _ publicAgent: String) -> String {
    """
    nodes:
    - {names: b, role: bootstrap, address: 10.1.1.8}
    - {names: m, role: master, address: 10.1.1.9}
    - {names: a, role: \(agent), address: 10.1.1.10}
    - {names: p, role: \(publicAgent), address: 10.1.1.11}
    """
  }

  @Test(arguments: [
    ("image: {source: ~/node.qcow2}", "image: {source: /home/op/node.qcow2}"),
    ("dcos: {genconf: ~/g, version: v1.13.9}", "dcos: {genconf: /home/op/g, version: 1.13.9}"),
    ("hypervisor: {pool_path: ~/pool}", "hypervisor: {pool_path: /home/op/pool}"),
    ("sizes: {default: {memory: 9G, disk: 9Gi}}", "sizes: {default: {memory: 9GiB, disk: 9GiB}}"),
    ("sizes: {default: {memory: 9 gb, disk: 1t}}", "sizes: {default: {memory: 9GiB, disk: 1TiB}}"),
    (
      "sizes: {agent: {data_disks: [{mount: /dcos//./volume0/, size: 9G}]}}",
      "sizes: {agent: {data_disks: [{mount: /dcos/volume0, size: 9G}]}}"
    ),
    (nodes("slave", "slave_public"), nodes("agent", "public_agent")),
    (nodes("AGENT", "Public-Agent"), nodes("agent", "public_agent")),
    (
      "network: {mode: Isolated}\npackages: {replace: Yes}",
      "network: {mode: isolated}\npackages: {replace: true}"
    ),
    (
      "x-big: &big {memory: 16GiB, vcpus: 8}\nx-more: &more {vcpus: 6, disk: 99GiB}\n"
        + "sizes: {master: {<<: [*big, *more], memory: 12GiB}}",
      "sizes: {master: {memory: 12GiB, vcpus: 8, disk: 99GiB}}"
    ),
    ("image: {sha256: \"sha256:\(Samples.sum)\"}", "image: {sha256: \(Samples.sum)}"),
  ])
  func unambiguousAlternativeSpellingIsReadLikeTheCanonicalOne(_ typed: String, _ clean: String) {
    #expect(read(typed).findings == [])
    #expect(read(typed).cluster == read(clean).cluster)
  }

  @Test(arguments: [
    ("network:\n\tmode: nat", "a tab in column 1"), ("cluster:\u{A0}x\nssh: {}", "no-break space"),
    ("ssh:\n  user:\u{A0}jo # login\n\n  # sshd\n  port: 22", "line 3 has a no-break space"),
    ("ssh: {}\n\u{A0}\n\n\ncluster: x", "line 3 has a no-break space"),
    ("cluster: \u{202A}x", "zero-width"),
    ("cluster: \u{201C}x\u{201D}", "typographic quote"), ("```", "Markdown fence"),
    ("image: {source: a\u{200B}.qcow2}", "zero-width"),
    ("image: {source: \"http://<host>/x\"}", "placeholder"),
    ("image: {source: \"http://$HOST/x\"}", "placeholder"),
    ("image: {source: \"http://host:80800/x\"}", "port"), ("image: {source: ~op/x}", "only ~/"),
    ("image: {sha256: \(String(repeating: "a", count: 32))}", "MD5"),
    ("image: {sha256: \"\(String(repeating: "0", count: 64))\"}", "placeholder"),
    ("hypervisor: {uri: \"qemu://system\"}", "three slashes"),
    ("hypervisor: {uri: \"qemu:///sytem\"}", "/system"),
    ("hypervisor: {uri: \"qemu+shh://hv/system\"}", "unknown libvirt transport shh"),
    ("hypervisor: {uri: \"qemu+ssh://hv/system\", pool_path: ~/p}", "~ cannot be expanded"),
    ("dcos: {version: 1.13}", "the latest is 1.13.10"),
    ("dcos: {version: 1.13.99}", "never released"),
    ("packages: {docker: {version: 18.9.9}}", "18.09.9"),
    ("ssh: {user: \"jo doe\"}", "letters, digits"),
    ("ssh: {authorized_keys: [\(Samples.publicLine(1).prefix(52)) more]}", "without wrapping"),
    ("nodes: [{names: 10.1.1.9, role: master, address: 10.1.1.9}]", "is an IP address"),
    ("sizes: {master: {<<: 3}}", "<< merges"),
  ])
  func errorMessageNamesTheCauseOfTypingAndPastingMistakes(_ typed: String, _ cause: String) {
    let said = read(typed).findings.map { "\($0.message) \($0.hint)" }
    #expect(said.contains { $0.contains(cause) }, "\(said)")
  }

  @Test(arguments: [
    "image: {source: \"ftp://jo:Hunter2Hunter2@host/x\"}",
    "image: {source: \"ftp://jo:${env:PASSWORD}@host/x\"}",
    "image: {source: \"ftp://jo:Hunter2\(String(repeating: "x", count: 70))@host/x\"}",
    "hypervisor: {uri: \"qemu+tcp://jo:Hunter2Hunter2@host/session\"}", "ssh: {password: Hunter2}",
    "ssh:\n  password: Hunter2: x",
  ])
  func clusterFileErrorMessagesNeverContainPasswords(_ typed: String) {
    let findings = read(typed).findings
    #expect(!findings.isEmpty && !"\(findings)".contains("Hunter2"), "\(findings)")
  }

  @Test func utf16FileWithoutByteOrderMarkIsReportedAsUTF16() {
    let bytes = Array("v\0e\0r\0".utf8)
    let reading = ClusterFileReader(environment: [:]).read(bytes, file: "f", baseDirectory: "/")
    #expect(reading.findings.map(\.message) == ["the file is UTF-16"])
  }
}
