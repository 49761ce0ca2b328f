package import ForgeEvents
package import ForgeKeys
package import ForgeModel
import ForgePrograms
internal import FoundationEssentials
internal import Subprocess
internal import SystemPackage

/// An evidence bundle as a compressed archive, packed with the local `tar`.
package enum EvidenceArchive {
  /// Writes the archive atomically with mode 0600, replacing any existing file.
  package static func write(
    _ bundle: EvidenceBundle, to path: String
  ) async throws(ForgeError) {
    let archive = try AtomicFile(at: path)
    let directory = FileManager.default.temporaryDirectory.path + "/dcosforge-evidence-\(UUID())"
    defer { try? FileManager.default.removeItem(atPath: directory) }
    do {
      try writeFiles(bundle, in: directory)
      let result = try await Subprocess.run(
        .program("tar", ["-C", directory, "-czf", "-", bundle.name]),
        output: .fileDescriptor(archive.file, closeAfterSpawningProcess: false),
        error: .string(limit: 1 << 16))
      guard result.terminationStatus.isSuccess else {
        throw fault(path, result.standardError)
      }
      try archive.finish(mode: 0o600)
    } catch let error as ForgeError {
      throw error
    } catch let error as SubprocessError where error.code == .executableNotFound {
      throw fault(path, "tar is not installed")
    } catch {
      throw fault(path, "\(error)")
    }
  }

  private static func writeFiles(_ bundle: EvidenceBundle, in directory: String) throws {
    let all = bundle.files.map { ($0.path, $0.text) } + [("MANIFEST.txt", bundle.manifest)]
    for (path, text) in all {
      let place = FilePath("\(directory)/\(bundle.name)/\(path)")
      do {
        try PrivateFile.makeDirectory(place.removingLastComponent().string)
      } catch {
        throw fault(directory, error.observed)
      }
      let file = try FileDescriptor.open(
        place, .writeOnly, options: [.create, .truncate, .closeOnExec],
        permissions: .ownerReadWrite)
      _ = try file.closeAfter { try file.writeAll(text.utf8) }
    }
  }

  private static func fault(_ path: String, _ observed: String) -> ForgeError {
    ForgeError(
      .configuration, "the evidence cannot be written", on: path, observed: observed,
      next: [
        .external(
          .changeArguments, "check the directory and its free space; tar and gzip must be installed"
        )
      ])
  }
}

extension StateDirectory {
  /// The number of failed runs whose evidence is kept.
  static let keptEvidence = 5

  /// The number of bytes at the end of the journal that are searched for the last run.
  private static let lastRunLimit = 16 << 20

  package var evidencePath: String { path + "/evidence" }

  /// Saves a failed run's evidence, deletes the oldest archives, and returns the new one's path.
  package func keep(_ bundle: EvidenceBundle) async throws(ForgeError) -> String {
    let files = FileManager.default
    try PrivateFile.makeDirectory(evidencePath)
    let path = "\(evidencePath)/\(bundle.name).tar.gz"
    try await EvidenceArchive.write(bundle, to: path)
    let names = (try? files.contentsOfDirectory(atPath: evidencePath)) ?? []
    // The names contain the time, so they sort chronologically. Partial files from killed runs are
    // removed too. Archives that are dated in the future must not displace the new one.
    let archives = names.filter {
      $0.hasPrefix("dcosforge-") && $0.hasSuffix(".tar.gz") && $0 <= "\(bundle.name).tar.gz"
    }.sorted()
    let torn = names.filter { $0.hasPrefix(".dcosforge-") }
    for name in archives.dropLast(Self.keptEvidence) + torn {
      try? files.removeItem(atPath: "\(evidencePath)/\(name)")
    }
    return path
  }

  package func lastRun() -> Result<String, ForgeError> {
    do throws(ForgeError) {
      guard let bytes = try PrivateFile.readEnd(of: journalPath, limit: Self.lastRunLimit) else {
        return .failure(ForgeError(.configuration, "no runs recorded yet", on: journalPath))
      }
      let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n")
      let start = lines.lastIndex { $0.contains("\"event\":\"run-started\"") } ?? lines.startIndex
      return .success(lines[start...].joined(separator: "\n") + "\n")
    } catch {
      return .failure(error)
    }
  }

  /// Returns the contents of the private key files, which must be redacted from all output.
  package func secrets(user: KeyPair, _ keys: ClusterKeys) -> [String] {
    [user.privateKeyFile]
      + keys.hosts.sorted { $0.key < $1.key }.map(\.value.key.privateText)
  }
}
