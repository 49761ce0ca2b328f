import Foundation
import Testing

@testable import ForgeConfiguration
@testable import ForgeFiles
@testable import ForgeGenconf
@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeTestBasics

/// A published commit whose stored state is recorded under `Released/Recorded/`.
struct Release: CustomStringConvertible, Sendable {
  static let all = [
    "96dbb5d", "52b4c04", "f3c29dd", "93d7862", "69881a3", "94a7516", "a1ae0ba", "2680083",
    "dffeda7",
  ]
  .map(Release.init)
  /// The releases that support data disks, `backup` and `import`.
  static let sinceFormat3 = Array(all.dropFirst(2))
  /// The releases whose backups include the overlay network's log.
  static let withOverlayLog = Array(all.dropFirst(5))
  /// The releases whose imported files are tested. Only the first with `import` is listed, because
  /// the end-to-end scenario `previous-release` covers the newest.
  static let importing = [all[2]]

  private static let recorded = URL(filePath: ProjectTree.tests + "/Released/Recorded")

  /// The contents of `stored.json`: what `up` left in the state directory, hypervisor and a node.
  struct Stored: Codable, Sendable {
    struct Pool: Codable { var name, uuid, path: String }
    struct DataVolume: Codable, Equatable { var name, pool, serial: String }
    struct Domain: Codable {
      var name, uuid, disk, seed, console: String
      var mark: [String]
      var data: [DataVolume]?
    }
    var keys: [String: [String]]
    var pool: Pool
    /// The pools that hold the cluster's data disks but are not managed by dcosforge.
    var dataPools: [Pool]?
    var network: String
    var base: String
    /// The domains, with the agent's first.
    var domains: [Domain]
    /// The lines of each volume that stores text about a VM or the pool, or nil up to 0.1.0.
    var metadata: [String: [String]]?
    /// The lines of `/var/lib/dcosforge/installed`, a node's record of what was installed.
    var installed: [String]
  }

  let description: String

  func url(_ name: String) -> URL { Self.recorded.appending(path: "\(description)/\(name)") }

  func bytes(_ name: String) throws -> [UInt8] { Array(try Data(contentsOf: url(name))) }

  /// Returns the cluster file and genconf files from which the recorded cluster was created.
  func inputs() throws -> (ClusterSpec, GenconfFiles) {
    let reading = ClusterFileReader(environment: [:])
      .read(try bytes("dcosforge.yaml"), file: "", baseDirectory: "/")
    let script = String(decoding: ShippedGenconf.files[1].bytes, as: UTF8.self)
    return (
      try #require(reading.cluster),
      GenconfFiles(config: try bytes("config.yaml"), ipDetect: script)
    )
  }

  func importedSpec() throws -> ClusterSpec {
    let reading = ClusterFileReader(environment: [:]).read(
      try bytes("imported/dcosforge.yaml"), file: "", baseDirectory: url("imported").path)
    #expect(reading.findings.isEmpty)
    return try #require(reading.cluster)
  }

  /// Writes the release's recorded SSH keys and journal into a state directory. `keys` maps each
  /// key file's relative path to the lines between its BEGIN and END markers.
  func fill(_ directory: StateDirectory, keys: [String: [String]], journal: String) throws {
    try directory.make()
    for (name, lines) in keys {
      let label = "OPENSSH PRIVATE KEY-----"
      let text = (["-----BEGIN " + label] + lines + ["-----END " + label, ""]).joined(
        separator: "\n")
      try PrivateFile.write(Data(text.utf8), to: "\(directory.path)/\(name)")
    }
    try PrivateFile.write(Data(try bytes(journal)), to: directory.journalPath)
  }
}
