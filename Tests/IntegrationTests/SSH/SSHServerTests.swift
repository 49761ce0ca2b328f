import Testing

@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSandboxes

/// The tests with a real sshd.
///
/// Their peers block for an hour, so a call that waits for one fails by the time limit.
@Suite(.limited(.io), .needs(.sshd), .timeLimit(.minutes(5))) struct SSHServerTests {}
