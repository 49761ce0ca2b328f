import Foundation
import Subprocess
import Testing

@testable import ForgeLibvirt
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

@Suite(.limited(.io), .serialized, .needs(.xorriso)) struct SeedImageTests {
  private let files = [
    "meta-data": "{}\n", "user-data": "#cloud-config\n{}\n",
    "network-config": String(repeating: "long ", count: 5000),
  ]

  @Test func seedImageIsByteForByteReproducible() async throws {
    let one = try await SeedImage.build(files)
    try await Task.sleep(for: .milliseconds(1100))  // Image timestamps have 1 s resolution.
    let two = try await SeedImage.build(files)
    let isSame = one == two
    #expect(isSame)
    var others = files
    others["meta-data"] = "{ }\n"
    let differs = try await SeedImage.build(others) != one
    #expect(differs)
  }

  @Test func seedImageHasCidataLabelAndContainsAllFiles() async throws {
    let image = try await SeedImage.build(files)
    // The ISO 9660 primary volume descriptor is sector 16, and the volume label starts at its byte
    // 40.
    let descriptor = image[(16 * 2048)...]
    #expect(Array(descriptor.dropFirst(1).prefix(5)) == Array("CD001".utf8))
    #expect(String(decoding: descriptor.dropFirst(40).prefix(8), as: UTF8.self) == "cidata  ")

    let path = FileManager.default.temporaryDirectory.path + "/dcosforge-test-\(UUID()).iso"
    defer { try? FileManager.default.removeItem(atPath: path) }
    try Data(image).write(to: URL(fileURLWithPath: path))
    for (name, text) in files {
      let result = try await run(
        .name("xorriso"),
        arguments: [
          "-no_rc", "-osirrox", "on", "-indev", path, "-concat", "append", "-", "/" + name, "--",
        ], output: .string(limit: 1 << 20), error: .discarded)
      #expect(result.standardOutput == text)
    }
  }

  @Test func buildLeavesNoTemporaryFilesAfterSuccessOrFailure() async throws {
    let scratch = try Scratch()
    defer { withExtendedLifetime(scratch) {} }
    _ = try await SeedImage.build(files, in: scratch.path)
    await expectError(
      .hypervisor, "cannot write a cloud-init seed image to the temporary directory"
    ) {
      try await SeedImage.build(["no/such/folder": ""], in: scratch.path)
    }
    #expect(try FileManager.default.contentsOfDirectory(atPath: scratch.path).isEmpty)
  }
}
