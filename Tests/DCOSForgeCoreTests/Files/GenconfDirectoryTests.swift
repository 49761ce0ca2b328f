import Foundation
import Testing

@testable import ForgeFiles
@testable import ForgeModel
@testable import ForgePlanning

@Suite struct GenconfDirectoryTests {
  @Test func readAcceptsAFileAtTheSizeLimitButRejectsAnEndlessOne() throws {
    let files = FileManager.default
    let directory = files.temporaryDirectory.path + "/genconf-\(UUID())"
    try files.createDirectory(atPath: directory, withIntermediateDirectories: true)
    defer { try? files.removeItem(atPath: directory) }
    try "cluster_name: x\n".write(
      toFile: directory + "/config.yaml", atomically: true, encoding: .utf8)
    let detect = directory + "/ip-detect"
    #expect(files.createFile(atPath: detect, contents: Data(count: GenconfDirectory.sizeLimit)))
    #expect(
      try GenconfDirectory(path: directory).read().ipDetect.utf8.count == GenconfDirectory.sizeLimit
    )
    try files.removeItem(atPath: detect)
    try files.createSymbolicLink(atPath: detect, withDestinationPath: "/dev/zero")
    let error = #expect(throws: ForgeError.self) { try GenconfDirectory(path: directory).read() }
    #expect(error?.subject == detect)
    #expect(error?.advice == "it must be a regular file of at most 16 MiB")
  }
}
