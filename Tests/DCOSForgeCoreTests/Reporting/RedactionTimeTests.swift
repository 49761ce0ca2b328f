import Foundation
import Testing

@testable import ForgeEvents
@testable import ForgeKeys
@testable import ForgeRedaction
@testable import ForgeTestBasics
@testable import ForgeTestSamples

/// Tests that redact long, adversarial texts, because anyone may write to a log.
@Suite(.limited(.cpu)) struct RedactionTimeTests {
  @Test(arguments: RedactionWorstCases.all.indices)
  func secretIsRedactedWhenFollowedByLongTextDesignedToSlowTheScanner(
    _ index: Int
  )
    throws
  {
    let shape = RedactionWorstCases.all[index]
    let key = try KeyPair.generate(comment: "c").privateKeyFile
    let body = String(
      repeating: shape.part, count: (TestSize.isLarge ? 1 << 17 : 1 << 14) / shape.part.utf8.count)
    let shown = Redaction(privateKeys: [key]).text("password=hunter3\n\(shape.head)\(body)")
    let leaks = shown.contains("hunter3")
    #expect(!leaks, "\(shape.name)")
  }
}
