import Foundation

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeReporting
@testable import ForgeState
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeWorkflows
@testable import ForgeWorld

/// The JSON output that is recorded for each release and compared with the current output.
enum ReleasedOutput {
  /// Returns the JSON records that `import`, `export` and `backup` print, keyed by command.
  static func records(_ archive: BackupArchive) throws -> [String: any Encodable] {
    let cluster = SimulatedCluster(seed: 5)
    _ = try Simulated.up(
      on: cluster, wanted: Samples.wanted().adding("bootstrap_url: http://10.1.1.8:8080"))
    cluster.change { world in
      for disk in world.machines.keys { world.machines[disk]?.hasRecord = false }
    }
    let found = try Simulation.run(on: cluster) { cluster in
      try await Import(shell: cluster.shell, login: OperatorLogin()) { _ in }
        .run(from: OperatorLogin().at("10.1.1.50"), listed: [])
    }.value
    return [
      "import": ImportRecord(Samples.spec, found, files: []),
      "export": ExportRecord(Samples.spec, archive.workloads, directory: ""),
      "backup": BackupRecord(cluster: "", archive, deleted: []),
    ]
  }

  /// Returns the path of every field in a JSON value, with the value of each field named `id`.
  static func fields(of json: Any, _ path: String = "") -> Set<String> {
    if let items = json as? [Any] { return Set(items.flatMap { fields(of: $0, path + "[]") }) }
    let members = json as? [String: Any] ?? [:]
    return Set(
      members.flatMap { name, value -> [String] in
        // In the cluster file's JSON Schema, skip the keywords that describe a key, so that only
        // the key names are compared between releases.
        let isKeyword = path.hasPrefix(".properties") && !path.hasSuffix(".properties")
        if isKeyword, ["anyOf", "default", "description"].contains(name) { return [] }
        let id = name == "id" ? (value as? String).map { ["\(path).id=\($0)"] } ?? [] : []
        return ["\(path).\(name)"] + id + fields(of: value, "\(path).\(name)")
      })
  }
}
