import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePorts
@testable import ForgeSSH
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples

@Suite(.limited(.io)) struct RemoteCommandTests {
  @Test(arguments: ["/bin/dash", "/bin/bash"])
  func quotedArgumentsPassThroughDashAndBashUnchanged(_ shell: String) async throws {
    for word in HostileArguments.all {
      let line = "printf '<%s>' \(try ShellCommand.quoted(word))"
      let result = try await LocalProgram.run([shell, "-c", line])
      #expect(result.standardOutput == "<\(word)>")
    }
  }

  @Test func quotingRejectsANULByte() {
    expectError(.internalFault, "a command argument contains a NUL character") {
      try ShellCommand.quoted("a\0b")
    }
    expectError(.internalFault, "a script contains a NUL character") {
      try RemoteCommand.scriptRunner("a\0b", .loginShell, nonce: "n")
    }
  }

  @Test func commandTooLongForOneArgumentIsRejected() {
    expectError(.configuration, "a command line is too long for a node's shell") {
      try RemoteCommand.framed(String(repeating: "x", count: 130_000), nonce: "n")
    }
  }

  @Test(arguments: [
    (Int32(0), CommandResult.Status.exited(0)), (1, .exited(1)), (127, .exited(127)),
    (128, .exited(128)), (129, .signalled("HUP")), (137, .signalled("KILL")),
    (143, .signalled("TERM")), (200, .exited(200)), (255, .exited(255)),
  ])
  func shellExitStatusIsDecodedAsAnExitCodeOrASignal(
    _ number: Int32, _ status: CommandResult.Status
  ) {
    #expect(RemoteCommand.status(number) == status)
  }
}
