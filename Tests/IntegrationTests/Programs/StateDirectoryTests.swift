import Foundation
import Testing

@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeFiles
@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of state directories and state files that another user owns.
@Suite(.limited(.cpu)) struct StateDirectoryTests {
  @Test(.needs(.root)) func stateDirectoryOfAnotherUserIsRejectedWithOwnersName() throws {
    let scratch = try Scratch()
    let own = try StateDirectory(root: scratch.path, cluster: Samples.spec.name)
    _ = try own.keys(for: Samples.spec)
    #expect(unsafe chown(own.path, 65534, 65534) == 0)
    let error = try #require(throws: ForgeError.self) {
      try StateDirectory(root: scratch.path, cluster: Samples.spec.name)
    }
    #expect(error.observed.hasSuffix("nobody") && error.advice == "run dcosforge as that user")
  }

  @Test(.needs(.root), arguments: PlantedFile.names)
  func stateFileOwnedByAnotherUserIsRejected(_ name: String) async throws {
    try await PlantedFile.foreign.expectRefusal(as: name)
  }
}
