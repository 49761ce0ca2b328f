import Glibc
import Testing

@testable import ForgeModel
@testable import ForgeSSH
@testable import ForgeTestBasics
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct SSHErrorsTests {
  private static let endpoint = NodeEndpoint(
    node: Samples.name("n1"), address: Samples.address("10.1.1.1"), port: 22, user: "root",
    hostKey: [])

  /// The error must not suggest that the node is unreachable.
  @Test(arguments: [EMFILE, ENFILE]) func runningOutOfFileDescriptorsIsReportedAsALocalError(
    _ code: Int32
  ) {
    let error = SSHErrors.cannotConnect(
      Self.endpoint, SSHLibraryError(code: code, text: "Too many"))
    #expect(error.category == .internalFault && error.advice.contains("ulimit"))
    #expect(!error.advice.contains("firewall") && error.observed == "Too many")
  }

  @Test func refusedConnectionIsReportedAsAnUnreachableNode() {
    let error = SSHErrors.cannotConnect(
      Self.endpoint, SSHLibraryError(code: ECONNREFUSED, text: "no"))
    #expect(error.category == .unreachable && error.advice.contains("firewall"))
  }

  @Test(arguments: ["Not allowed at this time", "Exceeded MaxStartups"])
  func busySSHServerIsNotTakenForAnotherService(notice: String) {
    let error = SSHErrors.handshakeFailed(
      Self.endpoint, SSHLibraryError(code: 0, text: ""), head: Array("\(notice)\r\n".utf8))
    #expect(error.code == .sshThrottled && error.observed.contains(notice))
  }

  @Test func keysInTheAgentNeitherHideTheGivenKeyNorCountAsAMissingPassphrase() {
    var login = OperatorLogin().at("node")
    #expect(!login.arguments.contains("IdentitiesOnly=yes"))
    login.identityFile = "site.pem"
    #expect(login.arguments.contains("IdentitiesOnly=yes"))
    let said = "Received disconnect from 10.1.1.1 port 22:2: Too many authentication failures"
    #expect(OpenSSH.error(said, Self.endpoint).note.contains("IdentitiesOnly=yes"))
  }
}
