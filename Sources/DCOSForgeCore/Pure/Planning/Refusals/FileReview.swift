import ForgeDCOS
package import ForgeModel
import ForgeNodeProtocol
import ForgeSupport

extension LocalArtifact {
  package func fault(for spec: ClusterSpec) -> ForgeError? {
    if let damage { return damage }
    if bootsOnlyFromUEFI, spec.image.kernel == nil {
      return ForgeError(
        .refused, "the node image boots only from UEFI, and the VMs have a BIOS",
        on: "image.source", observed: "its first sector has no boot code",
        next: [.external(.provideFile, "use an x86-64 cloud image that boots from BIOS too")],
        disposition: .final)
    }
    if isEnterprise, spec.imported?.variant != .enterprise {
      return ForgeError(
        .refused, "DC/OS Enterprise is not supported", on: "dcos.installer",
        observed: "the installer has the variant ee",
        next: [.external(.provideFile, "use the open-source dcos_generate_config.sh")],
        disposition: .final)
    }
    if let own = recoveredVersion ?? publishedVersion, own != spec.dcos.version {
      return ForgeError(
        .refused, "installer version mismatch", on: "dcos.installer",
        observed: "the installer is for DC/OS \(own), dcos.version is \(spec.dcos.version)",
        next: [.edit("correct one of them")], disposition: .final)
    }
    let image = spec.dcos.nginxImage
    let isID = image.contains("sha256:") || image.allSatisfy(\.isHexDigit)
    guard let tags, !isID, !tags.map(Self.shortTag).contains(Self.shortTag(image)) else {
      return nil
    }
    return ForgeError(
      .refused, "the nginx archive does not contain \(image)", on: "dcos.nginx",
      observed: "it has " + (tags.isEmpty ? "no tags" : tags.map(\.excerpt).brief),
      next: [.edit("correct dcos.nginx.image, or run `docker save` with that name")],
      disposition: .final)
  }

  private static func shortTag(_ tag: String) -> Substring {
    let name = tag.trimmingPrefix("index.docker.io/").trimmingPrefix("docker.io/")
      .trimmingPrefix("library/")
    return name.dropLast(name.hasSuffix(":latest") ? ":latest".count : 0)
  }
}

/// A review of the errors in input files, such as the image and the installer.
struct FileReview {
  let blueprint: Blueprint
  let placement: Placement
  let nodeStates: [NodeState]
  private var spec: ClusterSpec { blueprint.spec }

  /// Returns each error as a refusal if the plan starts to use the file, or else as a warning.
  func checks(
    _ steps: [PlannedStep], _ planned: [NodeState]
  ) -> (refusals: [ForgeError], warnings: [String]) {
    let wanted = blueprint.wanted
    let kinds = Set(steps.map(\.id.kind))
    let new = planned.filter { $0.transition.createsVM && !$0.reusesSystemDisk }
    let hasNewBootstrap = new.contains { $0.node.role == .bootstrap }
    // If the bootstrap node is stopped, its planned steps do not count as using the input files,
    // because they may find their work already done.
    let bootstrap = planned.first { $0.node.role == .bootstrap }?.facts
    let runsGenerator = hasNewBootstrap || kinds.contains(.generate) && bootstrap != nil
    let loadsNginxImage =
      hasNewBootstrap || kinds.contains(.serve) && bootstrap.map(\.served) == .some(nil)
    let local = Set(spec.hypervisors.filter(\.isLocal).map(\.name))
    let bootsLocally = new.contains { local.contains(placement[$0.node.name]) }

    var refusals: [ForgeError] = []
    var warnings: [String] = []
    func add(_ fault: ForgeError?, stops: @autoclosure () -> Bool) {
      guard let fault else { return }
      if stops() { refusals.append(fault) } else { warnings.append(fault.description) }
    }
    let createsDisks = !new.isEmpty || kinds.contains(.systemDiskWipe)
    add(wanted.image.damage, stops: kinds.contains(.baseImage) && createsDisks)
    // If an installer that was recovered from the nodes is undamaged but still has an error, it is
    // for another version, so the cluster cannot have been installed from it.
    let isIntactRecoveredInstaller = wanted.installer.isRecovered && wanted.installer.damage == nil
    add(
      wanted.installer.fault(for: spec),
      stops: isIntactRecoveredInstaller && kinds.contains(.health)
        || runsGenerator && !isInstallerInUse)
    add(wanted.nginxArchive?.fault(for: spec), stops: loadsNginxImage)
    for fault in wanted.bootFileErrors { add(fault, stops: bootsLocally) }
    if let mismatch = PublishedInstaller.mismatch(wanted.installer.sum, spec.dcos.version) {
      warnings.append(mismatch)
    }
    return (refusals, warnings)
  }

  /// Whether a node that the plan keeps was installed from this installer and `dcos.version`.
  private var isInstallerInUse: Bool {
    guard blueprint.wanted.installer.damage == nil else { return false }
    let installer = GenerationInputs(text: blueprint.generation.inputs)[GenerationInputs.installer]
    return nodeStates.contains { nodeState in
      guard !nodeState.transition.createsVM, let facts = nodeState.facts else { return false }
      let record = GenerationInputs(text: facts.installedFrom ?? "")
      return record.version == spec.dcos.version && record[GenerationInputs.installer] == installer
    }
  }
}
