import Testing

@testable import ForgeConfiguration
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestSamples

/// Tests that the cluster file accepts the same values as programs such as ssh, yum and Docker.
@Suite(.limited(.cpu)) struct TextTypesTests {
  private static let digest = "@sha256:" + String(repeating: "a", count: 64)

  private static let table: [(type: ScalarType<String>, good: [String], bad: [String])] = [
    (
      .login,
      ["Jo.Doe", "jo@corp.example", #"CORP\jo"#, "CORP+jo", "10042", "jo doe", "jörg", "host$"],
      ["", "$", "-v", "jo -v", #"jo\"#, "jo;x", "$jo", "jo'", "jo\u{A0}doe"]
    ),
    (.account, ["centos", "Jo.Doe"], ["jo@corp.example", "-v"]),
    (
      .sshDestination,
      [
        "b", "jo@corp.example@b:2222", #"CORP\\jo@b"#, "ssh://jo%40corp@b:22", "[2001:db8::1]:22",
        "a,ssh://b", "a+b",
      ],
      ["", "-v", "a,-v", "jo@-v", "a,", "a b", "a;b", "$a", "ssh://a%3Bb@c", "http://b"]
    ),
    (
      .proxyURL,
      [
        "http://p", "https://p:3128/", "socks5://p:1080", "http://[2001:db8::1]:3128",
        "http://CORP%5Cjo:s%23n!$&'()*+,;=:@p:3128",
      ],
      ["p", "ftp://p", "http://p:0", "http://p:3128\"", "http://jo:2024/sun@p"]
    ),
    (
      .proxyException,
      ["*", "_x.example", "::1", "[::1]:80", "fd00::/8", "10.0.0.0/8", "a,.b"],
      ["", ",", "a b", "10.*", "a\"", "a%b"]
    ),
    (
      .repositoryURL,
      [
        "http://m/$releasever/$basearch/", "http://repo.$region.example/${arch}", "ftp://m/7",
        "file:///etc/a file:///etc/b", "https://jo@corp:p%40ss@m/a@b",
      ],
      ["", "/os", "http://$HOST/", "http://m/ os"]
    ),
    (.repositoryID, ["C7.9-base", "copr:copr.fedorainfracloud.org:jo:x"], ["a/b", "a b"]),
    (.packageVersion, ["3:18.09.9-3.el7", "17.05.0.ce", "20.10.0~rc1"], ["latest"]),
    (
      .containerImage,
      ["nginx", "Reg.example:5000/a_b/c--d:1.25-X", "[::1]:5000/n", "n:1" + digest, "n" + digest],
      ["-v", "Nginx", "https://reg/nginx", "nginx:", "nginx@sha256:12", "reg//nginx"]
    ),
    (
      .mesosAttribute,
      ["rack:r1", "level:1.5", "ports:[1-5, 8-9]", "role:arn:aws:iam::1:role/a", "disks:ssd,hdd"],
      ["rack", "rack:", ":r1", "public_ip:true", "a:b;c:d", "a:'", "a:{b}", "a:[b]"]
    ),
  ]

  @Test func clusterFileScalarTypesAcceptValidTextAndRejectInvalidText() {
    for (type, good, bad) in Self.table {
      for text in good { #expect((try? type.read(text)) == text, "\(type.name): \(text)") }
      for text in bad { #expect((try? type.read(text)) == nil, "\(type.name): \(text)") }
    }
    for text in ["2001:db8::123", "ntp.example.org."] {
      #expect((try? ScalarType<TimeSpec.Server>.timeServer.read(text)) == .host(text))
    }
  }

  @Test func proxyURLsAndExceptionsAreNormalized() throws {
    for text in ["p:3128", "HTTP://p:3128"] {
      #expect(try ScalarType<String>.proxyURL.read(text) == "http://p:3128")
    }
    #expect(try ScalarType<String>.proxyException.read("a, *.b,") == "a,.b")
    let file = readClusterFile("version: 1\nproxy: {url: 'p:3128', no_proxy: [a, '*']}")
    #expect(file.cluster?.nodeProxy == ProxySpec(url: "http://p:3128", exceptions: ["*"]))
  }

  @Test(arguments: [
    "proxy: {url: 'http://jo:Hunter2%set@p:3128'}", "proxy: {url: 'http://jo:Hunter2^set@p:3128'}",
    "proxy: {url: 'http://jo:2024#Hunter2@p:3128'}", "proxy: {url: 'http://jo:a@Hunter2@p:3128'}",
    "proxy: {url: 'http://jo@corp:Hunter2@p:3128'}", "proxy: {url: 'http://jo:ä Hunter2@p:3128'}",
    "proxy: {url: 'jo@corp:Hunter2@p:3128'}", "image: {source: 'https://jo:a/Hunter2@h/x'}",
    "dcos: {installer: {url: 'https://jo:a@Hunter2@h/x'}}",
    "packages: {repositories: [{id: a, baseurl: 'http://jo:2024#Hunter2@h/'}]}",
  ])
  func unencodedPasswordInURLProducesHintWithoutRevealingIt(_ line: String) {
    let findings = readClusterFile("version: 1\n" + line).findings
    #expect(findings.map(\.id) == ["bad-value"], "\(findings)")
    #expect(findings.first?.hint.hasPrefix("percent-encode") == true, "\(findings)")
    #expect(!"\(findings)".contains("Hunter2"), "\(findings)")
  }
}
