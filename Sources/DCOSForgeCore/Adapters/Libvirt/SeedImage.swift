package import ForgeModel
import ForgePrograms
import Foundation
internal import Subprocess
internal import SystemPackage

/// A reproducible cloud-init NoCloud seed: an ISO 9660 image with the volume label `cidata`.
package enum SeedImage {
  /// Returns an image with `files`, keyed by name, in its root directory. They are staged in a
  /// private temporary directory, which is then removed.
  package static func build(_ files: [String: String]) async throws(ForgeError) -> [UInt8] {
    try await build(files, in: FileManager.default.temporaryDirectory.path)
  }

  static func build(_ files: [String: String], in directory: String) async throws(ForgeError)
    -> [UInt8]
  {
    let scratch = directory + "/dcosforge-seed-\(UUID())"
    defer { try? FileManager.default.removeItem(atPath: scratch) }
    do {
      try FileManager.default.createDirectory(
        atPath: scratch + "/content", withIntermediateDirectories: true,
        attributes: [.posixPermissions: 0o700])
      try FileManager.default.setAttributes([.posixPermissions: 0o700], ofItemAtPath: scratch)
      for (name, text) in files.sorted(by: { $0.key < $1.key }) {
        try Data(text.utf8).write(to: URL(fileURLWithPath: scratch + "/content/" + name))
      }
      try await runXorriso(in: scratch)
      return [UInt8](try Data(contentsOf: URL(fileURLWithPath: scratch + "/seed.iso")))
    } catch let error as ForgeError {
      throw error
    } catch {
      let cause = (error as NSError).userInfo[NSUnderlyingErrorKey] as? NSError
      let number = cause.flatMap { $0.domain == NSPOSIXErrorDomain ? Int32(exactly: $0.code) : nil }
      throw unwritable(
        directory, number.map { Errno(rawValue: $0).description } ?? error.localizedDescription)
    }
  }

  private static func unwritable(_ directory: String, _ observed: String) -> ForgeError {
    ForgeError(
      .hypervisor, "cannot write a cloud-init seed image to the temporary directory",
      on: directory, observed: observed,
      next: [.external(.freeSpace, "free up space there, or set TMPDIR to another directory")],
      code: .temporaryDirectory)
  }

  private static func runXorriso(in scratch: String) async throws {
    // Fixed dates, owners and modes make the image reproducible.
    let arguments = [
      "-no_rc", "-as", "mkisofs", "-quiet", "-volid", "cidata", "-joliet", "-rational-rock",
      "--set_all_file_dates", "2018042712000000", "-output", "seed.iso", "content",
    ]
    let result: ExecutionResult<Void, DiscardedOutput, StringOutput<UTF8>>
    do {
      var xorriso = await Configuration.program(
        "xorriso", arguments, setting: ["SOURCE_DATE_EPOCH": "1524830400"], detached: true)
      xorriso.workingDirectory = FilePath(scratch)
      result = try await run(xorriso, output: .discarded, error: .string(limit: 65536))
    } catch let error as SubprocessError where error.code == .executableNotFound {
      throw ForgeError(
        .hypervisor, "xorriso is not installed (needed to build cloud-init seed images)",
        next: [.install(.xorriso)])
    }
    guard case .exited(0) = result.terminationStatus else {
      throw unwritable(FilePath(scratch).removingLastComponent().string, result.standardError)
    }
  }
}
