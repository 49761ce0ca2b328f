import Foundation
import Glibc
import Testing

@testable import DCOSForge
@testable import ForgeConfiguration
@testable import ForgeModel
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests of the executable without `/proc` mounted.
@Suite(.limited(.io)) struct OutputTests {
  @Test(.needs(.root, .namespaces)) func executableFailsWithAdviceWhenProcIsNotMounted()
    async throws
  {
    try await Executable.inDirectory { program in
      // The test repeats because a worker thread that started before the `/proc` check would crash
      // only about one run in twenty.
      for _ in 0..<40 {
        let result = try await program.runWithoutProc("status")
        try #require(result.status == .exited(1))
        try #require(result.standardError.contains("mount /proc"))
      }
    }
  }
}
