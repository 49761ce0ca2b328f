package import ForgeConfiguration
package import ForgeModel
import ForgeSupport
internal import FoundationEssentials
internal import Glibc
import SystemPackage

/// Contains the bytes of the cluster file and the location that they were read from.
package struct ClusterFileInput: Sendable {
  /// This name identifies the file in errors and warnings.
  package var name: String
  package var bytes: [UInt8]
  /// Relative paths in the cluster file are resolved against this absolute directory.
  package var baseDirectory: String
  /// This is true if no cluster file exists, and the built-in default cluster is used.
  package var isBuiltIn = false
  /// Contains warnings about similarly named files in the same directory, which are ignored.
  package var findings: [Finding] = []

  /// This environment variable names the cluster file if the command line does not.
  package static let variable = "DCOSFORGE_CONFIG"

  /// Loads the cluster file from `path`, or else from `$DCOSFORGE_CONFIG`, or else from
  /// `dcosforge.yaml`. Only `dcosforge.yaml` may be missing, in which case the built-in cluster is
  /// used. The path `-` means standard input. Throws a `configuration` error if the file cannot be
  /// read.
  package static func load(path: String?, environment: [String: String]) throws(ForgeError)
    -> ClusterFileInput
  {
    let directory = FileManager.default.currentDirectoryPath
    let variable = environment[variable].flatMap { $0.isEmpty ? nil : $0 }
    let name = (path ?? variable ?? ClusterFileReader.defaultName).expandingHome(environment)
    if name == "-" {
      let bytes = try read(.standardInput, name: "standard input")
      return ClusterFileInput(name: "<stdin>", bytes: bytes, baseDirectory: directory)
    }
    let file = FilePath(locate(FilePath(directory).pushing(FilePath(name)).string))
    let near = path == nil && variable == nil ? SimilarFiles.beside(file.string) : nil
    // A dangling symbolic link counts as an unreadable file, and not as a missing one.
    if let near, (try? FileManager.default.attributesOfItem(atPath: file.string)) == nil {
      if let other = near.first {
        throw ForgeError(
          .configuration, "is ignored: the cluster file must be named \(name)", on: other,
          next: [.external(.changeArguments, "rename it, or pass it with -c")])
      }
      return ClusterFileInput(
        name: name, bytes: ClusterFileReader.emptyFile, baseDirectory: directory, isBuiltIn: true)
    }
    do {
      let descriptor = try FileDescriptor.open(file, .readOnly)
      defer { try? descriptor.close() }
      return ClusterFileInput(
        name: name, bytes: try read(descriptor, name: name),
        baseDirectory: file.removingLastComponent().string,
        findings: (near ?? []).map {
          Finding(
            id: "ignored-file", severity: .warning, "\($0) is ignored; using \(name)",
            hint: "remove one of the two, or pass it with -c")
        })
    } catch let error as ForgeError { throw error } catch {
      throw unreadable(name, error)
    }
  }

  package func reading(environment: [String: String]) -> ClusterFileReader.Reading {
    ClusterFileReader(environment: environment)
      .read(bytes, file: name, baseDirectory: baseDirectory, locate: Self.locate)
  }

  /// Resolves `..` in the path lexically, as releases up to 0.1.0 do. If no file exists at the
  /// result, resolves the path through symbolic links instead.
  private static func locate(_ path: String) -> String {
    let normalized = path.normalizedPath
    guard normalized != path, !FileManager.default.fileExists(atPath: normalized),
      let real = unsafe realpath(path, nil)
    else { return normalized }
    defer { unsafe free(real) }
    return unsafe String(cString: real)
  }

  /// Reads at most one byte more than the YAML reader accepts, so that the reader can report that
  /// the file is too large.
  private static func read(_ descriptor: FileDescriptor, name: String) throws(ForgeError) -> [UInt8]
  {
    let limit = YAMLReader.Limits().bytes + 1
    var bytes: [UInt8] = []
    do {
      while bytes.count < limit {
        let wanted = min(65536, limit - bytes.count)
        let chunk = try unsafe [UInt8](unsafeUninitializedCapacity: wanted) { buffer, count in
          count = try unsafe descriptor.read(into: UnsafeMutableRawBufferPointer(buffer))
        }
        guard !chunk.isEmpty else { break }
        bytes += chunk
      }
    } catch { throw unreadable(name, error) }
    return bytes
  }

  private static func unreadable(_ name: String, _ error: any Error) -> ForgeError {
    ForgeError(
      .configuration, "the cluster file cannot be read", on: name, observed: "\(error)",
      next: [
        .external(
          .provideFile,
          SimilarFiles.advice(
            for: name,
            else: "create one with \(dcosforge: "init"), or select one with -c or \(variable)"))
      ])
  }
}
