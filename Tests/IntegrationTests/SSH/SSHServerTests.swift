import Testing

@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSandboxes

/// The tests that need a real sshd. Their remote commands block for an hour, so a call that wrongly
/// waits for one exceeds the suite's time limit.
@Suite(.limited(.io), .needs(.sshd), .timeLimit(.minutes(5))) struct SSHServerTests {}
