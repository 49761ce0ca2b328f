import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePorts
@testable import ForgeWorld

/// Helpers that install DC/OS by running the node scripts without a plan, on a simulated cluster of
/// a bootstrap node, three masters and one agent.
enum SmallDCOS {
  static let version = DCOSVersion(1, 11, 2)
  static let url = "http://10.1.1.1:8080"
  static let serving = NginxSettings(
    directory: "/root/dcos", image: "nginx", archive: nil, address: SmallWorld.node(1).address,
    port: 8080)
  /// The checksum of the `dcos_install.sh` that the simulated bootstrap node generates.
  static let served = SimulatedCluster.servedFiles(of: "f")
  static let installer = ByteSource.bytes(Array("#!/bin/bash".utf8))

  static func role(_ number: Int) -> NodeRole {
    if number == 1 { return .bootstrap }
    return number < 5 ? .master : .agent
  }

  static func run(
    _ task: any NodeTask, _ number: Int, _ cluster: SimulatedCluster
  ) async throws -> CommandResult {
    while true {
      do {
        let connection = try await SmallWorld.connect(cluster, SmallWorld.node(number))
        return try await connection.run(task, timeout: .seconds(2000))
      } catch let error as ForgeError {
        guard error.disposition == .retry else { throw error }
      }
    }
  }

  static func prepare(_ number: Int, _ cluster: SimulatedCluster) async throws {
    let result = try await run(
      Preparation(role: role(number), version: version, packages: PackageSpec()), number,
      cluster)
    #expect(result.succeeded)
  }

  static func install(_ number: Int, _ cluster: SimulatedCluster) async throws {
    _ = try await run(
      InstallRequest(
        Installation(
          role: role(number), version: version, bootstrapURL: url, files: served,
          inputs: "x 1")), number, cluster)
  }

  static func bootstrap(_ cluster: SimulatedCluster) async throws {
    try await prepare(1, cluster)
    let connection = try await SmallWorld.connect(cluster, SmallWorld.node(1))
    let config = "bootstrap_url: \(url)\nmaster_list:\n- 10.1.1.2\n- 10.1.1.3\n- 10.1.1.4\nx: 1\n"
    try await connection.upload(
      .bytes(Array(config.utf8)), to: "/root/dcos/genconf/config.yaml", mode: 0o644,
      timeout: .seconds(60), progress: nil)
    try await connection.upload(
      installer, to: "/root/dcos/dcos_generate_config.sh", mode: 0o755, timeout: .seconds(60),
      progress: nil)
    _ = try await run(
      GenerateRequest(
        directory: "/root/dcos", installer: SimulatedCluster.checksum(of: installer),
        inputs: "f"), 1, cluster)
    _ = try await run(ServeRequest(serving), 1, cluster)
  }

  /// Creates all five VMs, sets up the bootstrap node, and installs DC/OS on these masters only.
  static func up(_ cluster: SimulatedCluster, masters: ClosedRange<Int> = 2...4)
    async throws
  {
    try await SmallWorld.up(cluster, count: 5)
    try await bootstrap(cluster)
    try await withThrowingTaskGroup(of: Void.self) { group in
      for number in masters {
        group.addTask {
          try await prepare(number, cluster)
          try await install(number, cluster)
        }
      }
      try await group.waitForAll()
    }
  }

  static func wait(
    _ cluster: SimulatedCluster, for limit: Duration = .seconds(1200),
    until isDone: @Sendable (SimulatedWorld) -> Bool
  ) async throws -> Bool {
    let end = cluster.clock.now.advanced(by: limit)
    while !isDone(cluster.state) {
      guard cluster.clock.now < end else { return false }
      try await cluster.clock.sleep(for: .seconds(2))
    }
    return true
  }
}
