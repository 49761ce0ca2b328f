import Foundation
import Testing

@testable import ForgeConfiguration
@testable import ForgeGenconf
@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeState
@testable import ForgeTestBasics

/// A released commit, with what was recorded of it under `Released/Recorded/`.
struct Release: CustomStringConvertible, Sendable {
  static let all = ["96dbb5d", "52b4c04", "f3c29dd", "93d7862", "69881a3", "94a7516"]
    .map(Release.init)
  /// Those with data disks, `backup` and `import`.
  static let sinceFormat3 = Array(all.dropFirst(2))
  /// Those whose backups have the overlay network's log.
  static let withOverlayLog = Array(all.dropFirst(5))
  /// The first with `import`; the lab's scenario `previous-release` covers the newest.
  static let importing = [all[2]]

  /// Every fact of every release's interface, one to a line; the file only grows.
  static let interfaceFile = recorded.appending(path: "interface.txt")
  private static let recorded = URL(filePath: ProjectTree.tests + "/Released/Recorded")

  /// `stored.json`: what `up` left in the state directory, on the hypervisor and on a node.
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
    /// Somebody else's pools that hold data disks.
    var dataPools: [Pool]?
    var network: String
    var base: String
    /// The agent comes first.
    var domains: [Domain]
    /// The lines of the metadata copies and pool records, by volume name; absent up to 0.1.0.
    var metadata: [String: [String]]?
    /// `/var/lib/dcosforge/installed` of a node.
    var installed: [String]
  }

  let description: String

  static func interface() throws -> Set<String> {
    let text = try String(contentsOf: interfaceFile, encoding: .utf8)
    return Set(text.split(separator: "\n").map(String.init))
  }

  func url(_ name: String) -> URL { Self.recorded.appending(path: "\(description)/\(name)") }

  func bytes(_ name: String) throws -> [UInt8] { Array(try Data(contentsOf: url(name))) }

  /// What the stored cluster was made from.
  func inputs() throws -> (ClusterSpec, GenconfFiles) {
    let reading = ClusterFileReader(environment: [:])
      .read(try bytes("dcosforge.yaml"), file: "", baseDirectory: "/")
    let script = String(decoding: ShippedGenconf.files()[1].bytes, as: UTF8.self)
    return (
      try #require(reading.cluster),
      GenconfFiles(config: try bytes("config.yaml"), ipDetect: script)
    )
  }

  /// The cluster of the file that the release's `import` wrote.
  func importedSpec() throws -> ClusterSpec {
    let reading = ClusterFileReader(environment: [:]).read(
      try bytes("imported/dcosforge.yaml"), file: "", baseDirectory: url("imported").path)
    #expect(reading.findings.isEmpty)
    return try #require(reading.cluster)
  }

  /// Fills a state directory.
  ///
  /// `keys` has the lines between the first and the last of each key file, by its path there.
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
