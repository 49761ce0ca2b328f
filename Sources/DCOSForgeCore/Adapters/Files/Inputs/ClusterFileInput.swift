package import ForgeConfiguration
import ForgeKeys
package import ForgeModel
import ForgeSupport
internal import FoundationEssentials
internal import Glibc
import SystemPackage

/// The bytes of the cluster file and the location that they were read from.
package struct ClusterFileInput: Sendable {
  package var name: String
  package var bytes: [UInt8]
  /// The absolute directory against which the file's relative paths are resolved.
  package var baseDirectory: String
  /// Whether the built-in cluster is used, because no cluster file exists.
  package var isBuiltIn = false
  /// Warnings about ignored files with similar names in the same directory.
  package var findings: [Finding] = []

  package static let variable = "DCOSFORGE_CONFIG"

  /// Loads `path`, or else `$DCOSFORGE_CONFIG`, or else `dcosforge.yaml`. Only the last may be
  /// missing, which selects the built-in cluster. The path `-` means standard input.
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

  /// Resolves `..` lexically, as dcosforge up to 0.1.0 does, or through symbolic links if no file
  /// exists at the result.
  private static func locate(_ path: String) -> String {
    let normalized = path.normalizedPath
    guard normalized != path, !FileManager.default.fileExists(atPath: normalized),
      let real = unsafe realpath(path, nil)
    else { return normalized }
    defer { unsafe free(real) }
    return unsafe String(cString: real)
  }

  /// Reads one byte more than the YAML reader accepts, so that it can report a file as too large.
  private static func read(_ descriptor: FileDescriptor, name: String) throws(ForgeError) -> [UInt8]
  {
    let limit = YAMLReader.Limits().bytes + 1
    do { return Array(try descriptor.bytes(limit: limit).prefix(limit)) } catch {
      throw unreadable(name, error)
    }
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
