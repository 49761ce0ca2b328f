import Subprocess
import Testing

@testable import ForgePrograms

@Suite struct ProgramEnvironmentTests {
  private let site = ["https_proxy": "p", "NO_PROXY": "n", "SSL_CERT_FILE": "c"]
  private let harmful = [
    "TAR_OPTIONS": "-k", "GZIP": "-1", "POSIXLY_CORRECT": "1", "TAPE": "t", "LANGUAGE": "de",
    "LC_ALL": "de_DE", "SSLKEYLOGFILE": "k",
  ]

  @Test(arguments: ["tar", "xz", "curl"])
  func toolInheritsItsPathAndOnlyCurlTheSitesNetworkSettings(_ tool: String) {
    let all = site.merging(harmful) { $1 }.merging(["PATH": "/bin"]) { $1 }
    let expected = ["PATH": "/bin", "LC_ALL": "C.UTF-8"].merging(tool == "curl" ? site : [:]) { $1 }
    #expect(Configuration.variables(of: tool, from: all) == expected)
  }

  @Test func sshInheritsEverythingForItsAgentAndProxyCommand() async {
    #expect(await Configuration.program("ssh", []).environment == .inherit)
    #expect(await Configuration.program("tar", []).environment != .inherit)
  }
}
