import ForgeClusterAccess
import ForgeDCOS
import ForgeEvents
import ForgeFiles
package import ForgeModel
package import ForgeNodeProtocol
package import ForgePorts
import ForgeSupport

/// The recovery of `dcos_generate_config.sh` from a running node's packages. It changes no node.
package struct RecoverInstaller: Sendable {
  package struct Outcome: Sendable {
    package let path: String
    package let sum: SHA256Sum
    package let size: ByteCount
    package let build: DCOSBuild
    package let source: NodeName
    package let comparedWith: NodeName?
    package let packages: [ComparedPackage]
  }

  private let spec: ClusterSpec
  private let connections: NodeConnections
  private let clock: any ForgeClock
  /// The node to read, or nil for the first agent that responds.
  package var node: NodeSpec?
  /// Whether to take one node's files even if no second node has matching copies.
  package var acceptsRisk = false
  /// A receiver of the current activity's name, and its done and total bytes (0 if not measured).
  package var progress: @Sendable (String, Int64, Int64) -> Void = { _, _, _ in }
  package var warn: @Sendable (String) -> Void = { _ in }

  /// The most files that a message lists, except for those that need `--accept-risk`.
  private static let maximumShownFiles = 20

  package init(
    _ spec: ClusterSpec, keys: ClusterKeys, shell: any RemoteShell, clock: any ForgeClock
  ) {
    self.spec = spec
    connections = NodeConnections(spec, keys: keys, shell: shell)
    self.clock = clock
  }

  /// Writes the installer to `path`, resuming any earlier run to the same path.
  package func run(to path: String) async throws(ForgeError) -> Outcome {
    if let unsupported = spec.unsupported { throw unsupported }
    let parts = try InstallerParts(for: path)
    defer { parts.removeIfEmpty() }
    return try await connections.closing { () async throws(ForgeError) in
      progress("inspecting the nodes", 0, 0)
      let source = try await InstallerSource(spec, chosen: node, connections: connections)
      source.warnings.forEach(warn)
      let packages = try await compare(source)
      let installer = try RecoveredInstaller(source.build, packages, on: source.node.name)
      try review(packages, source)
      let sums = try await copy(packages, from: source.node, to: parts)
      progress("writing \(path)", 0, 0)
      let origin =
        "dcosforge \(ToolVersion.number) recovered it from node \(source.node.name) of cluster "
        + "\(spec.name) at \(EventRecord.iso(clock.wallMilliseconds))"
      let (sum, size) = try await parts.assemble(sums) {
        installer.script(origin: origin, payload: $0)
      }
      return Outcome(
        path: path, sum: sum, size: size, build: source.build, source: source.node.name,
        comparedWith: source.second?.name, packages: packages)
    }
  }

  private func compare(_ source: InstallerSource) async throws(ForgeError) -> [ComparedPackage] {
    guard source.second != nil || acceptsRisk else {
      throw ForgeError(
        .refused, "no second node to compare the packages with", on: source.node.name.description,
        observed: "no other node that responds runs the same build of DC/OS",
        next: [
          .external(.fixNode, "start another node"),
          .retry("take this node's files unchecked", with: "--accept-risk"),
        ])
    }
    let nodes = [source.node, source.second].compactMap(\.self)
    let ids = source.build.packages
    let names = nodes.map(\.name.description).joined(separator: " and ")
    var packages: [ComparedPackage] = []
    for id in ids {
      progress("comparing package \(packages.count + 1) of \(ids.count) on \(names)", 0, 0)
      let results = await connections.onEach(nodes) { (node) async throws(ForgeError) in
        try await connections.run(ListingRequest(of: id), on: node, timeout: spec.limits.transfer)
      }
      var listings: [PackageListing] = []
      for node in nodes {
        do throws(ForgeError) {
          if let listing = try results[node.name]?.get() { listings.append(listing) }
        } catch  where node != source.node && error.category == .refused {
          warn("not compared: \(error.summary) on \(node.name)")
        }
      }
      packages.append(ComparedPackage(id, source: listings[0], second: listings.dropFirst().first))
    }
    return packages
  }

  /// Warns of files that differ between the two nodes. Throws if the source node may have changed
  /// any, unless the risk is accepted.
  private func review(_ packages: [ComparedPackage], _ source: InstallerSource) throws(ForgeError) {
    func names(_ files: (ComparedPackage) -> [String]) -> [String] {
      packages.flatMap(files).map { $0.printable.shortened(to: 200) }
    }
    func lines(_ files: (ComparedPackage) -> [String]) -> [String] {
      let all = names(files)
      let rest = all.count - Self.maximumShownFiles
      return Array(all.prefix(Self.maximumShownFiles)) + (rest > 0 ? ["and \(rest) more"] : [])
    }
    let own = source.node.name
    let other = source.second?.name.description ?? ""
    let suspect = names(\.suspect)
    guard suspect.isEmpty || acceptsRisk else {
      if suspect.count > Self.maximumShownFiles {
        warn((["may have been changed on \(own):"] + suspect).joined(separator: "\n  "))
      }
      throw ForgeError(
        .refused, "package files differ from those on \(other), or were changed on both",
        on: "\(own)", observed: lines(\.suspect).joined(separator: "\n"),
        next: [
          .retry("recover from another node, such as", with: ["--node", other]),
          .retry(
            "check that the files in /opt/mesosphere/active hold no secret, and take them",
            with: "--accept-risk"),
        ],
        disposition: .final)
    }
    for (title, files) in [
      ("recovered as they are on \(own), though they may have been changed", suspect),
      ("changed on \(other) only, and recovered as they are on \(own)", lines(\.changedElsewhere)),
      ("written on \(own) since the installation, and left out", lines(\.leftOut)),
    ] where !files.isEmpty {
      warn((["\(title):"] + files).joined(separator: "\n  "))
    }
  }

  private func copy(
    _ packages: [ComparedPackage], from node: NodeSpec, to parts: InstallerParts
  ) async throws(ForgeError) -> [(id: PackageID, sum: SHA256Sum)] {
    var sums: [PackageID: SHA256Sum] = [:]
    for package in packages { sums[package.id] = parts.finished(package) }
    let missing = packages.filter { sums[$0.id] == nil }
    try parts.checkSpace(for: missing, of: packages)
    let total = packages.reduce(0) { $0 + $1.size }
    var done = missing.reduce(total) { $0 - $1.size }
    let what = "\(sums.isEmpty ? "copying" : "resuming the copy") from \(node.name)"
    for package in missing {
      let count = Locked(done)
      let end = done + package.size
      do throws(ForgeError) {
        sums[package.id] = try await parts.add(package) { (write) async throws(ForgeError) in
          try await stream(package, from: node) { (bytes) async throws(ForgeError) in
            try await write(bytes)
            count.withLock { count in
              count = min(end, count + Int64(bytes.count))
              progress(what, count, total)
            }
          }
        }
      } catch {
        throw error.addingAdvice("run the command again to continue from \(parts.directory)")
      }
      done = end
    }
    return packages.compactMap { package in sums[package.id].map { (package.id, $0) } }
  }

  private func stream(
    _ package: ComparedPackage, from node: NodeSpec, to write: @escaping InstallerParts.Writer
  ) async throws(ForgeError) {
    let errorBytes = Locked<[UInt8]>([])
    let status = try await connections.stream(
      package.archive, on: node, timeout: spec.limits.transfer
    ) { (chunk) async throws(ForgeError) in
      switch chunk {
      case .standardOutput(let bytes): try await write(bytes)
      case .standardError(let bytes): errorBytes.withLock { $0 = ($0 + bytes).suffix(2000) }
      }
    }
    let errorOutput = errorBytes.withLock { String(decoding: $0, as: UTF8.self) }
    let result = CommandResult(status: status, standardOutput: "", standardError: errorOutput)
    try package.archive.report(of: result, on: node.name)
  }
}
