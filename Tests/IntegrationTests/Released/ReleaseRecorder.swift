import Foundation
import Testing

@testable import ForgeEngine
@testable import ForgeEvents
@testable import ForgeFiles
@testable import ForgeGenconf
@testable import ForgeKeys
@testable import ForgeLibvirtXML
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

/// The writer of the files in `Released/Recorded/`, against which later versions are tested.
/// `DCOSFORGE_RECORD_RELEASE=COMMIT` records this checkout as a new release.
@Suite(.limited(.io)) struct ReleaseRecorder {
  private static let commit = ProcessInfo.processInfo.environment["DCOSFORGE_RECORD_RELEASE"]

  @Test(
    .enabled(if: commit != nil, "needs DCOSFORGE_RECORD_RELEASE"),
    .needs(.isolatedState, .curl, .ssh, .xorriso))
  func recordStoredStateOfRelease() async throws {
    let release = Release(description: try #require(Self.commit))
    let files = FileManager.default
    let previous = try #require(Release.all.last)
    // Creating the directory fails if the release has already been recorded.
    try files.createDirectory(at: release.url(""), withIntermediateDirectories: false)
    for name in ["dcosforge.yaml", "config.yaml"] {
      try files.copyItem(at: previous.url(name), to: release.url(name))
    }
    try write(try up(release), to: release.url("stored.json"))
    let master = try await BackupSandbox()
    let backup = release.url("backup.tar.gz").path
    try master.node.write("var/lib/dcos/mesos/master/overlay_replicated_log/1.log", "subnets")
    try files.copyItem(atPath: try await master.archive(), toPath: backup)
  }

  /// Runs `up` in the simulation, writes the run's journal, and returns the resulting state.
  private func up(_ release: Release) throws -> Release.Stored {
    let (spec, genconf) = try release.inputs()
    let scratch = try Scratch()
    let directory = try StateDirectory(root: scratch.file("state"), cluster: spec.name)
    var wanted = Samples.wanted(spec)
    wanted.keys = try directory.keys(for: spec).all
    wanted.genconf = genconf
    wanted.isFromFile = true
    let cluster = SimulatedCluster(seed: 33)
    let events = EventLog()
    let ssd = PoolDefinition(
      name: "ssd", uuid: "f0f0f0f0-0000-4000-8000-000000000009", path: "/srv/ssd")
    cluster.plantForeign(pool: ssd)
    let report = try Simulation.run(on: cluster) { [wanted] in
      try await Workflow(Request(), wanted, context: $0.context(events, of: spec))
        .run(delegate: UnattendedDelegate())
    }.value
    try #require(report.status == .success)
    let journal = try Journal(path: release.url("journal.ndjson").path)
    events.all.forEach(journal.append)

    let world = cluster.state
    let pool = try #require(world.pools.values.first { $0.definition.name != ssd.name })
    let keys = try (["id_ed25519"] + spec.nodes.map { "hosts/\($0.name)-1" }).map { name in
      let text = try String(contentsOfFile: "\(directory.path)/\(name)", encoding: .utf8)
      return (name, Array(lines(text).dropFirst().dropLast()))
    }
    return Release.Stored(
      keys: Dictionary(uniqueKeysWithValues: keys), pool: stored(pool.definition),
      dataPools: [stored(ssd)], network: try #require(world.networks.values.first).definition.uuid,
      base: try #require(pool.volumes.keys.first { $0.hasPrefix("base-") }),
      domains: try world.domains.values.map(stored).sorted { $0.name < $1.name },
      metadata: pool.volumes.filter { [".xml", ".ref"].contains(where: $0.key.hasSuffix) }
        .mapValues { lines(String(decoding: $0.content, as: UTF8.self)) },
      installed: lines(try #require(world.machines.values.compactMap(\.installedFrom).first)))
  }

  private func stored(_ pool: PoolDefinition) -> Release.Stored.Pool {
    .init(name: pool.name, uuid: pool.uuid, path: pool.path)
  }

  private func stored(_ domain: SimulatedWorld.Domain) throws -> Release.Stored.Domain {
    let definition = try #require(domain.definition)
    return .init(
      name: definition.name, uuid: definition.uuid, disk: definition.diskVolume,
      seed: definition.seedVolume, console: try #require(definition.consoleVolume),
      mark: lines(DomainXML.metadataElement(try #require(domain.record.metadata)).rendered),
      data: definition.dataVolumes.map {
        .init(name: $0.volume.name, pool: $0.pool, serial: $0.serial)
      })
  }

  private func lines(_ text: String) -> [String] { text.split(separator: "\n").map(String.init) }

  private func write(_ value: any Encodable, to url: URL) throws {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
    try (try encoder.encode(value) + [UInt8(ascii: "\n")]).write(to: url)
  }
}
