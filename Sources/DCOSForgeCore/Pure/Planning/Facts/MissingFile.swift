package import ForgeModel
import ForgeNodeProtocol

/// A local input file that only some steps need.
package enum InputFile: CaseIterable, Sendable {
  case image, installer, nginxArchive, genconf, siteFiles

  fileprivate var readers: Set<StepKind> {
    switch self {
    case .image: [.baseImage]
    case .installer: [.generate]
    case .nginxArchive: [.serve]
    case .genconf: [.generate, .ipDetect, .fetch, .verifyServed, .installMaster, .installAgent]
    case .siteFiles: [.preparedLayer, .prerequisites, .preScripts, .postScripts]
    }
  }
}

/// An input file that is absent or invalid. It is assumed to be unchanged, and causes an error only
/// if a planned step needs it.
package struct MissingFile: Hashable, Sendable {
  package var error: ForgeError
  /// The checksum that the cluster file requires, or nil to accept the version the cluster has.
  package var sum: SHA256Sum?
  /// Whether the file has a download URL that has not been tried yet.
  package var isDownloadable = false

  package init(_ error: ForgeError, sum: SHA256Sum? = nil) {
    self.error = error
    self.sum = sum
  }
}

extension WantedCluster {
  /// Whether VMs may have any base image, because the image file is missing and has no checksum.
  var acceptsAnyImage: Bool { missing[.image].map { $0.sum == nil } ?? false }

  package mutating func set(_ file: InputFile, to result: LocalArtifact) {
    missing[file] = nil
    switch file {
    case .image: image = result
    case .installer: installer = result
    case .nginxArchive: nginxArchive = result
    case .genconf, .siteFiles: break
    }
  }

  package mutating func setMissing(_ file: InputFile, _ reason: MissingFile) {
    set(file, to: reason.sum.map { LocalArtifact(content: .bytes([]), sum: $0) } ?? .placeholder)
    missing[file] = reason
  }

  package func missingFile(for plan: Plan) -> (file: InputFile, reason: MissingFile)? {
    guard !missing.isEmpty, plan.refusals.isEmpty else { return nil }
    var kinds = Set(plan.steps.map(\.id.kind))
    let bootstrap = plan.steps.filter { $0.id.node != nil && $0.id.node == spec.bootstrap?.name }
    // A wipe of the bootstrap node needs the installer files, because without them no node could be
    // installed afterward.
    if kinds.contains(.remove), bootstrap.contains(where: { $0.id.kind == .machine }) {
      kinds.formUnion([.generate, .serve])
    }
    return InputFile.allCases.filter { !$0.readers.isDisjoint(with: kinds) }
      .compactMap { file in missing[file].map { (file, $0) } }.first
  }

  /// Returns a copy that takes the checksums of missing files from the cluster's records.
  func completed(from observed: ObservedCluster) -> WantedCluster {
    var wanted = self
    if let reason = missing[.image], let sum = reason.sum ?? imageInPool(observed) {
      let name = Blueprint.baseName(sum)
      wanted.image.sum = sum
      wanted.image.virtualSize =
        observed.hypervisors.values.flatMap(\.files).first { $0.key.fileName == name }?.value
        .capacity
    }
    if missing[.installer] != nil, let node = spec.bootstrap,
      case .facts(let facts)? = observed.nodes[node.name]
    {
      let record = GenerationInputs(text: facts.generated ?? "")
      wanted.recordedInstaller =
        record.version == spec.dcos.version ? record[GenerationInputs.installer] : nil
    }
    return wanted
  }

  private func imageInPool(_ observed: ObservedCluster) -> SHA256Sum? {
    let vms = ClusterIdentity(spec).owned(among: observed.domains).map(\.metadata)
    let used = (vms.isEmpty ? observed.keptDisks.compactMap(\.metadata) : vms)
      .compactMap { $0.parts[.image] }
    let counts = Dictionary(used.map { ($0, 1) }, uniquingKeysWith: +)
    return observed.hypervisors.baseImage(
      prefix: counts.max { ($0.value, $0.key) < ($1.value, $1.key) }?.key)
  }
}

extension [String: ObservedHypervisor] {
  func baseImage(prefix: String?) -> SHA256Sum? {
    let volumes = values.flatMap { $0.poolContents?.volumes ?? [] }
    let sums = Set(volumes.compactMap(Blueprint.baseImageChecksum)).filter {
      $0.description.hasPrefix(prefix ?? "")
    }
    return sums.count == 1 ? sums.first : nil
  }
}

extension ClusterInventory {
  /// Returns remedies that may make a missing file unnecessary. A stopped pool or bootstrap node
  /// may already have the file, but the planner cannot inspect it.
  func remedies(avoiding file: InputFile) -> [Remedy] {
    let stopped = spec.nodes.filter { if case .start = transition($0) { true } else { false } }
    switch file {
    case .image:
      let name = blueprint.identity.poolName
      return spec.hypervisors.filter { pool(on: $0.name)?.isActive == false }.map {
        .external(
          .startPool, "start the pool, which may have the image",
          command: $0.virsh(["pool-start", name]))
      }
    case .installer, .nginxArchive:
      return stopped.filter { $0.role == .bootstrap }.map {
        .run(["start", $0.name], to: "start the bootstrap node, which may have the install files")
      }
    case .genconf, .siteFiles: return []
    }
  }
}
