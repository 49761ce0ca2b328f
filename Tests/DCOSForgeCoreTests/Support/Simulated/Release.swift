import Foundation
import Testing

@testable import ForgeConfiguration
@testable import ForgeGenconf
@testable import ForgeKeys
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeState
@testable import ForgeTestBasics

/// A release is a published commit of dcosforge whose state and output are recorded under
/// `Released/Recorded/`.
struct Release: CustomStringConvertible, Sendable {
  static let all = ["96dbb5d", "52b4c04", "f3c29dd", "93d7862", "69881a3", "94a7516", "a1ae0ba"]
    .map(Release.init)
  /// These releases support data disks, `backup` and `import`.
  static let sinceFormat3 = Array(all.dropFirst(2))
  /// The backups of these releases include the overlay network's log.
  static let withOverlayLog = Array(all.dropFirst(5))
  /// Tests read the files that `import` wrote in these dcosforge releases. Only the first release
  /// that has `import` is listed, because the end-to-end scenario `previous-release` covers the
  /// newest.
  static let importing = [all[2]]

  /// This file lists every element of every release's public interface, one per line. Lines are
  /// never removed.
  static let interfaceFile = recorded.appending(path: "interface.txt")
  private static let recorded = URL(filePath: ProjectTree.tests + "/Released/Recorded")

  /// This is the format of `stored.json`, which records the state that a release's `up` left in the
  /// state directory, on the hypervisor and on a node.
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
    /// These libvirt storage pools contain the cluster's data disks but are not managed by
    /// dcosforge.
    var dataPools: [Pool]?
    var network: String
    var base: String
    /// These are the recorded libvirt domains, with the agent's domain first.
    var domains: [Domain]
    /// This maps the name of each volume in which dcosforge stores text about a VM or the pool to
    /// the lines of that text. It is nil for releases up to 0.1.0.
    var metadata: [String: [String]]?
    /// These are the lines of `/var/lib/dcosforge/installed`, in which a node records what its
    /// DC/OS was installed from.
    var installed: [String]
  }

  let description: String

  static func interface() throws -> Set<String> {
    let text = try String(contentsOf: interfaceFile, encoding: .utf8)
    return Set(text.split(separator: "\n").map(String.init))
  }

  func url(_ name: String) -> URL { Self.recorded.appending(path: "\(description)/\(name)") }

  func bytes(_ name: String) throws -> [UInt8] { Array(try Data(contentsOf: url(name))) }

  /// Returns the cluster file and genconf files from which the recorded cluster was created.
  func inputs() throws -> (ClusterSpec, GenconfFiles) {
    let reading = ClusterFileReader(environment: [:])
      .read(try bytes("dcosforge.yaml"), file: "", baseDirectory: "/")
    let script = String(decoding: ShippedGenconf.files()[1].bytes, as: UTF8.self)
    return (
      try #require(reading.cluster),
      GenconfFiles(config: try bytes("config.yaml"), ipDetect: script)
    )
  }

  /// Parses the cluster file that this release's `import` wrote.
  func importedSpec() throws -> ClusterSpec {
    let reading = ClusterFileReader(environment: [:]).read(
      try bytes("imported/dcosforge.yaml"), file: "", baseDirectory: url("imported").path)
    #expect(reading.findings.isEmpty)
    return try #require(reading.cluster)
  }

  /// Writes the SSH keys and the event journal that were recorded from this dcosforge release into
  /// a state directory. `keys` maps each key file's relative path to the lines between its BEGIN
  /// and END markers.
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
