import Foundation

/// What a killed or failed run of release 0.5.0 left in that release's own simulation.
/// `InterruptedRunTests` describes how it was recorded. A text is stored as the list of its lines.
struct InterruptedRun: Decodable, Sendable {
  struct Domain: Decodable {
    var name, uuid, hypervisor, mac, pool, disk, seed, console: String
    var isOn: Bool
    /// The memory, in bytes.
    var memory: Int64
    var vcpus: Int
    var data: [Release.Stored.DataVolume]
    /// The XML of the ownership metadata.
    var mark: [String]
  }

  struct Pool: Decodable { var name, uuid, path, hypervisor: String }

  struct Volume: Decodable {
    struct Agent: Decodable {
      var number: Int
      var isGone: Bool
    }
    var capacity: Int64
    var backing: String?
    var content: [String]?
    var isOutdated: Bool?
    var modified: Int64?
    /// The files on a data disk when it was last unmounted, or nil if it has no file system.
    var files: [String: [String]]?
    /// The Mesos agent whose checkpoint is on the data disk.
    var agent: Agent?
  }

  /// The content of a system disk that has booted.
  struct Guest: Decodable {
    enum Fact: String, Decodable {
      case cloudInitDone = "cloud-init-done"
      case firstBootInterrupted = "first-boot-interrupted"
      case withholdsDisks = "withholds-disks"
      case mesosLog = "mesos-log"
      case sealed, reimaged, registered, gone, fenced
    }
    struct Time: Decodable { var servers: [String] }
    struct Server: Decodable {
      var directory, image: String
      var port: Int
    }
    struct ZooKeeper: Decodable {
      var content: String
      var epoch: Int
    }
    var node, hostname, address, hostKey, prerequisites: String
    /// The installed role, `absent` or `broken`.
    var dcos: String
    var authorizedKeys: [String]
    var facts: Set<Fact>
    var agentNumber: Int
    var files, genconf: [String: [String]]
    /// The lines of `generated` and `installed` in `/var/lib/dcosforge`.
    var generated, installed: [String]?
    var mounts, stage: String?
    var time: Time?
    var serving: Server?
    var zooKeeper: ZooKeeper?
    var replacedEtcdMembers: Set<String>?
  }

  struct Snapshot: Decodable {
    var name: String
    var made: Int64
    var domain: Domain
  }

  struct Mesos: Decodable {
    struct Agent: Decodable {
      var disk: String
      var number: Int
    }
    struct App: Decodable { var name, agentID, agent, host, volume, state: String }
    var admitted: [String: Agent]
    var agentNumbers: [String: Int]
    var drained: [String]
    var apps: [App]
  }

  /// The arguments of the command that did not finish.
  var command: String
  var clusterFile: [String]
  /// Each node's generation in the state directory.
  var generations: [String: Int]
  /// The UUID of the cluster's network, or nil if the VMs are on a bridge.
  var network: String?
  var pools: [Pool]
  /// The domains and their snapshots, by the domain's name.
  var domains: [String: Domain]
  var snapshots: [String: Snapshot]
  /// The volumes and the guests on them, by `POOL/VOLUME` or `HYPERVISOR:POOL/VOLUME`.
  var volumes: [String: Volume]
  var guests: [String: Guest]
  var mesos: Mesos

  private static let directory = Release.v050.url("interrupted")

  static let names = ((try? FileManager.default.contentsOfDirectory(atPath: directory.path)) ?? [])
    .map { String($0.dropLast(".json".count)) }.sorted()

  static func named(_ name: String) throws -> InterruptedRun {
    try JSONDecoder().decode(self, from: JSONSerialization.data(withJSONObject: object(name)))
  }

  /// Reads a file, which is a JSON merge patch (RFC 7396) of the one that its `base` names, if any.
  private static func object(_ name: String) throws -> Any {
    let file = try JSONSerialization.jsonObject(
      with: Data(contentsOf: directory.appending(path: name + ".json")))
    guard let base = (file as? [String: Any])?["base"] as? String else { return file }
    return merge(file, into: try object(base))
  }

  private static func merge(_ patch: Any, into target: Any?) -> Any {
    guard let members = patch as? [String: Any] else { return patch }
    var merged = target as? [String: Any] ?? [:]
    for (key, value) in members {
      merged[key] = value is NSNull ? nil : merge(value, into: merged[key])
    }
    return merged
  }
}

extension Release {
  static let v050 = Release(description: "2680083")
}
