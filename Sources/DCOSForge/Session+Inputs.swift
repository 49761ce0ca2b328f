import ForgeEngine
import ForgeFiles
import ForgeGenconf
import ForgeModel
import ForgePlanning
import ForgePorts
import FoundationEssentials

extension Session {
  /// Reads the input files and returns the desired state. For a new cluster, one error lists every
  /// missing file. An existing cluster needs its image and installer only if the plan uses them.
  /// For `repair`, which applies no configuration changes, that holds for every input file.
  func wanted(for command: Command = .up) async throws -> WantedCluster {
    Console.standard.print(warnings)
    let repairs = command == .repair
    var wanted = WantedCluster(spec: spec, keys: keys)
    // Validate the configuration before anything is downloaded.
    try readConfiguration(into: &wanted, isRequired: !repairs)
    await read([.image, .installer, .nginxArchive], into: &wanted, downloading: false)
    let downloads = !repairs && wanted.missing.values.contains(where: \.isDownloadable)
    let images = wanted.missing.isEmpty ? nil : try await imagesInUse(needsAllHosts: downloads)
    let isNew = images == nil && !repairs
    let due = InputFile.allCases.filter { file in
      guard wanted.missing[file]?.isDownloadable == true, !repairs else { return false }
      return isNew || source(of: file).map { Artifacts.isUnpinned($0.source) } == true
    }
    await read(due, into: &wanted, downloading: true)
    let faults = InputFile.allCases.compactMap { wanted.missing[$0]?.error }
    // An input file that exists but is invalid is an error even for an existing cluster, because
    // the operator may have meant to upgrade with that file.
    let isInvalid = wanted.missing.keys.contains { file in
      source(of: file).map { FileManager.default.fileExists(atPath: $0.source.location) } ?? true
    }
    if !faults.isEmpty, isNew || !repairs && isInvalid {
      // If there are real errors, do not also report the files that merely await their download.
      let real = InputFile.allCases.compactMap { wanted.missing[$0] }.filter { !$0.isDownloadable }
      throw MultipleErrors(errors: real.isEmpty ? faults : real.map(\.error))
    }
    // Download the published image that `image.name` selects only if the existing VMs use published
    // images. VMs created from the operator's own image must not switch just because that file is
    // missing.
    let named = CloudImage.allCases.compactMap(\.source.sha256?.description)
    if var image = wanted.missing[.image], image.isDownloadable,
      (images ?? []).allSatisfy({ used in named.contains { $0.hasPrefix(used) } })
    {
      image.sum = Artifacts.effective(spec.image.source).sha256
      wanted.setMissing(.image, image)
    }
    for fault in faults {
      Console.standard.printNote("warning: \(fault); continuing with what the cluster has")
    }
    wanted.bootFileErrors = await BootFiles.faults(of: spec)
    wanted.isFromFile = !file.isBuiltIn
    wanted.workstation = await Workstation.current(for: wanted.spec)
    // A URI with an explicit socket may lead to a libvirt daemon that sees other mounts than this
    // process, so its pool directory cannot be checked from here.
    for hypervisor in spec.hypervisors where !hypervisor.uri.contains("socket=") {
      let directory = DirectoryInfo(path: ClusterIdentity(spec).pool(on: hypervisor).path)
      wanted.workstation?.poolObstacles[hypervisor.name] = directory.obstacleToPool(of: hypervisor)
    }
    if repairs { wanted.workstation = await wanted.workstation?.withClock() }
    return wanted
  }

  func fetch(_ file: InputFile) async throws(ForgeError) -> LocalArtifact {
    guard let (source, artifact) = source(of: file) else { return .placeholder }
    let progress = DownloadProgress(clock: clock)
    defer { progress.end() }
    return try await Artifacts(cache: stateDirectory.cachePath, progress: progress.show)
      .fetch(source, as: artifact)
  }

  private func source(of file: InputFile) -> (source: ArtifactSource, artifact: Artifact)? {
    switch file {
    case .image: spec.imported == nil ? (spec.image.source, .image) : nil
    case .installer: spec.bootstrap == nil ? nil : (spec.dcos.installer, .installer)
    case .nginxArchive: spec.dcos.nginxArchive.map { ($0, .nginxArchive) }
    case .genconf, .siteFiles: nil
    }
  }

  private func read(_ files: [InputFile], into wanted: inout WantedCluster, downloading: Bool) async
  {
    for file in files {
      guard let (source, artifact) = source(of: file) else { continue }
      if !downloading, !Artifacts(cache: stateDirectory.cachePath).isAvailableLocally(source) {
        var missing = MissingFile(Artifacts.notDownloaded(source, artifact), sum: source.sha256)
        missing.isDownloadable = true
        wanted.setMissing(file, missing)
        continue
      }
      do throws(ForgeError) {
        wanted.set(file, to: try await fetch(file))
      } catch {
        wanted.setMissing(file, MissingFile(error, sum: source.sha256))
      }
    }
  }

  /// Returns the images in the VMs' metadata, or nil if no reachable hypervisor has a VM or a pool
  /// of this cluster. With `needsAllHosts`, throws if a hypervisor is unreachable, so that nothing
  /// is downloaded for a plan that would fail.
  private func imagesInUse(needsAllHosts: Bool) async throws(ForgeError) -> [String]? {
    guard spec.imported == nil else { return [] }
    let identity = ClusterIdentity(spec)
    let answers = try await context().hypervisors.onEach {
      (_, hypervisor) async throws(ForgeError) -> [String]? in
      let vms = identity.owned(among: try await hypervisor.domains())
      let hasPool = try await hypervisor.pools().contains { $0.uuid == identity.poolUUID }
      return vms.isEmpty && !hasPool ? nil : vms.compactMap { $0.metadata.parts[.image] }
    }
    for name in answers.keys.sorted() where needsAllHosts { _ = try answers[name]?.get() }
    let found = answers.values.compactMap { try? $0.get() }
    return found.isEmpty ? nil : Array(found.joined())
  }

  private func readConfiguration(into wanted: inout WantedCluster, isRequired: Bool) throws {
    do {
      // Without a bootstrap node, the installer never runs, so the DC/OS configuration need not be
      // validated.
      let evaluated = spec.bootstrap == nil ? nil : try evaluatedConfig()
      let genconf = try GenconfDirectory(of: spec).read()
      wanted.genconf = evaluated.map(genconf.with(config:)) ?? genconf
    } catch let error as ForgeError {
      wanted.setMissing(.genconf, MissingFile(error))
    } catch is InvalidConfiguration where !isRequired {
      let error = ForgeError(
        .configuration, "the DC/OS configuration is invalid", on: spec.dcos.genconf,
        next: [.revert(), .edit("correct the errors that \(dcosforge: "validate") lists")])
      wanted.setMissing(.genconf, MissingFile(error))
    }
    let site = SiteFiles(spec.site)
    wanted.siteFiles = site.texts
    guard let error = site.errors.first else { return }
    guard !isRequired else { throw MultipleErrors(errors: site.errors) }
    wanted.setMissing(.siteFiles, MissingFile(error))
  }

  /// Returns the DC/OS configuration with the cluster file's values filled in, or nil if `genconf/`
  /// is unreadable. Throws if DC/OS would reject the configuration or it would break nodes.
  private func evaluatedConfig() throws -> [UInt8]? {
    guard let contents = try? GenconfDirectory(of: spec).contents() else {
      return nil
    }
    let review = contents.evaluated(for: spec)
    let findings = contents.warnings + review.findings(of: contents.config, spec.dcos.version)
    guard !findings.contains(where: { $0.severity == .error }) else {
      throw InvalidConfiguration(findings: findings)
    }
    Console.standard.print(findings)
    return review.filled?.config ?? contents.config
  }
}
