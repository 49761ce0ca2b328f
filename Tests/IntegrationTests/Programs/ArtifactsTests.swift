import Foundation
import Testing

@testable import ForgeFiles
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the errors of downloads with the real curl.
@Suite(.limited(.io)) struct ArtifactsTests {
  @Test(.needs(.curl)) func downloadErrorDoesNotRevealPasswordInURL() async throws {
    let port = try SSHServer.closedPort()
    let scratch = try Scratch()
    let error = await #expect(throws: ForgeError.self) {
      _ = try await Artifacts(cache: scratch.file("cache")).fetch(
        ArtifactSource("http://user:secret@127.0.0.1:\(port)/[1-3]"), as: .image)
    }
    #expect(error?.description.contains("127.0.0.1") == true)
    #expect(error?.description.contains("secret") == false)
    #expect(error?.observed.contains("connect") == true)
  }
}
