import ForgeModel
import ForgeConfiguration
import ForgeGenconf
import ArgumentParser
import DCOSForgeCore
import Glibc
import SystemPackage

/// Writes the files to start from.
struct InitCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "init",
    abstract: "Write a commented cluster file and the DC/OS configuration to start from.",
    discussion: """
      The DC/OS configuration is cluster.yaml and ip-detect in the folder genconf beside the \
      cluster file. Only what is missing is written.

      Examples:
        dcosforge init
        dcosforge init -c north/dcosforge.yaml
        dcosforge init -c -
      """)

  @Option(
    name: [.customShort("c"), .customLong("config")],
    help: ArgumentHelp(
      "The cluster file to write; - is standard output, and writes nothing else.",
      valueName: "file"), completion: Candidates.clusterFile)
  var config = ClusterFileReader.usualName

  @Flag(help: "Replace the cluster file if it exists.")
  var force = false

  @OptionGroup var color: ColorOptions

  mutating func validate() { config = config.asPath }

  func run() throws {
    guard config != "-" else { return Console.standard.printData(ClusterFileText.starter) }
    let bytes = Array(ClusterFileText.starter.utf8)
    var written: [String] = []
    if force {
      let file = try WholeFile(at: config)
      try file.write(bytes)
      try file.finish(mode: 0o666)
      written = [config]
    } else if try make(config, bytes) {
      written = [config]
    }
    written += try makeGenconf()
    guard !written.isEmpty else {
      throw ForgeError(
        .refused, "the file is there already", on: config, advice: "--force replaces it")
    }
    Console.standard.printNote("wrote \(written.joined(separator: ", ")); next: dcosforge validate")
  }

  /// Writes what is missing of the DC/OS configuration; gives the paths.
  private func makeGenconf() throws -> [String] {
    let folder = FilePath(config).removingLastComponent().appending("genconf")
    let missing = GenconfFolder(path: folder.string).missing
    if !missing.isEmpty, unsafe mkdir(folder.string, 0o777) != 0, errno != EEXIST {
      throw cannotWrite(folder.string, Errno(rawValue: errno))
    }
    return try missing.compactMap { file in
      let path = folder.appending(file.name).string
      return try make(path, file.bytes, isExecutable: file.isExecutable) ? path : nil
    }
  }

  /// Writes a file unless there is one, also one that comes meanwhile; says whether it did.
  private func make(_ path: String, _ bytes: [UInt8], isExecutable: Bool = false) throws -> Bool {
    do {
      let file = try FileDescriptor.open(
        FilePath(path), .writeOnly, options: [.create, .exclusiveCreate, .closeOnExec],
        permissions: FilePermissions(rawValue: isExecutable ? 0o777 : 0o666))
      do {
        _ = try file.closeAfter { try file.writeAll(bytes) }
      } catch {
        unsafe unlink(path)
        throw error
      }
      return true
    } catch Errno.fileExists {
      _ = try WholeFile.place(path)
      return false
    } catch {
      throw cannotWrite(path, error)
    }
  }

  private func cannotWrite(_ path: String, _ error: any Error) -> ForgeError {
    ForgeError(.configuration, "the file cannot be written", on: path, observed: "\(error)")
  }
}
