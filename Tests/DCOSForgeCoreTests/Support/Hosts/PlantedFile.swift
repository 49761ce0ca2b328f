import Foundation
import Testing

@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeFiles
@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgeTestSamples

/// An unsafe file that someone could put in place of a private state file.
enum PlantedFile: String, CaseIterable {
  case link, fifo, directory, open
  /// A file of another user, which only root can create.
  case foreign

  /// The files in a state directory that must be private to their owner.
  static let names = ["id_ed25519", "lock", "journal.ndjson", "hosts/lxcm02-1"]

  /// Plants the file as `name` in a new state directory, and expects a refusal to use it.
  func expectRefusal(as name: String) async throws {
    let scratch = try Scratch()
    let directory = try StateDirectory(root: scratch.path, cluster: Samples.spec.name)
    _ = try directory.keys(for: Samples.spec)
    let path = "\(directory.path)/\(name)"
    let other = scratch.file("other")
    if !FileManager.default.fileExists(atPath: path) {
      _ = FileManager.default.createFile(atPath: path, contents: Data())
    }
    #expect(unsafe chmod(path, 0o600) == 0)
    switch self {
    case .link:
      #expect(unsafe rename(path, other) == 0 && symlink(other, path) == 0)
    case .fifo: #expect(unsafe unlink(path) == 0 && mkfifo(path, 0o600) == 0)
    case .directory: #expect(unsafe unlink(path) == 0 && mkdir(path, 0o700) == 0)
    case .foreign: #expect(unsafe chown(path, 1234, 1234) == 0)
    case .open: #expect(unsafe chmod(path, 0o666) == 0)
    }
    let error = await #expect(throws: ForgeError.self) { try await use(name, in: directory) }
    #expect(error?.category == .configuration && error?.subject == path)
    #expect(error?.advice.isEmpty == false)
  }

  private func use(_ name: String, in directory: StateDirectory) async throws {
    switch name {
    case "lock":
      let clock = SystemClock()
      let lock = try await ClusterLock(
        directory, holder: .current("up", clock: clock), until: clock.now, clock: clock)
      lock.release()
    case "journal.ndjson": _ = try Journal(path: directory.journalPath)
    default:
      let spec = Samples.spec
      if let fault = try directory.keys(for: spec).all.faults[spec.nodes[0].name] { throw fault }
    }
  }
}
