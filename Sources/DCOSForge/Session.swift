import ArgumentParser
import ForgeClusterAccess
import ForgeEngine
import ForgeEvents
import ForgeGenconf
import ForgeKeys
import ForgeLibvirt
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeSSH
import ForgeState
import ForgeSupport
import FoundationEssentials

/// What every command on a cluster works with.
struct Session {
  var spec: ClusterSpec
  let file: ClusterFileInput
  /// Those of the cluster file; a command that plans nothing does not repeat them.
  let warnings: [Finding]
  private(set) var folder: StateDirectory
  private(set) var user: KeyPair
  private(set) var keys: ClusterKeys
  let clock = SystemClock()

  /// The session with the keys that the state folder has now: a run may have renewed them.
  var current: Session {
    get throws(ForgeError) {
      var session = self
      session.folder = try folder.selecting(spec)
      (session.user, session.keys) = try session.folder.readKeys(for: spec)
      return session
    }
  }

  /// Throws category `refused` if the built-in cluster would work on VMs that came from a file.
  func checkBuiltInCluster() async throws(ForgeError) {
    guard file.isBuiltIn else { return }
    let domains = try await context().hypervisors.domains()
    if let refusal = ClusterIdentity(spec).builtInRefusal(among: domains) { throw refusal }
  }

  /// Lets the state directory know which cluster of its name this is.
  private func recordHypervisors() async throws(ForgeError) {
    var names: [String: String] = [:]
    for uri in try folder.unrecorded(of: spec) {
      names[uri] = try await LibvirtHypervisor(uri: uri, connections: 1).host().name
    }
    try folder.record(names, of: spec)
  }

  /// Runs the body while no other run works on the cluster, neither on this machine nor on another,
  /// with a session of which the state folder keeps all keys.
  func locked<Value: Sendable>(
    _ command: String, _ options: LockOptions,
    _ body: @escaping @Sendable (Session) async throws -> Value
  ) async throws -> Value {
    let clock = ContinuousSystemClock()
    let deadline = clock.now.advanced(by: options.timeout.duration)
    let holder = LockHolder.current(command, clock: clock)
    let lock = try await ClusterLock(folder, holder: holder, until: deadline, clock: clock)
    // By URI, so that cluster files that list them otherwise keep the order.
    let leases = spec.hypervisors.map(\.uri).sorted().map { uri in
      ClusterLease(
        spec.name, uuid: UUID().uuidString.lowercased(), holder: holder, origin: lock.origin,
        on: LibvirtHypervisor(uri: uri, connections: 1), clock: clock
      ) { Console.standard.printNote($0) }
    }
    let value = try await ClusterLease.hold(leases, until: deadline) {
      try await checkBuiltInCluster()
      try await recordHypervisors()
      _ = try folder.selecting(spec).keys(for: spec)
      return try await body(current)
    }
    lock.release()
    return value
  }

  /// A context on the cluster file's hypervisors.
  ///
  /// The `identity` logs in on the nodes; without one the cluster's own user key.
  func context(
    identity: KeyPair? = nil, sink: @escaping @Sendable (Event) -> Void = { _ in }
  ) throws(ForgeError) -> ForgeContext {
    let shell: any RemoteShell =
      spec.imported != nil
      ? OpenSSHShell()
      : try SSHShell(
        identity: identity ?? user, tunnel: spec.jumpHost.map { HostLink(to: $0).tunnel })
    return ForgeContext(
      hypervisors: Hypervisors(
        spec.hypervisors.map { ($0.name, LibvirtHypervisor(uri: $0.uri)) }),
      shell: shell, clock: clock, buildSeed: SeedImage.build,
      sink: sink, jitterSeed: UInt64(bitPattern: clock.wallMilliseconds),
      backups: folder.backupsPath)
  }

  /// Finds every content that `up` sends; throws all that is missing at once.
  func wanted(
    _ layers: LayerOptions, _ risk: RiskOptions? = nil
  ) async throws -> WantedCluster {
    Console.standard.print(warnings)
    // Before anything is downloaded. Without a bootstrap node nothing is generated.
    let generates = spec.bootstrap != nil
    let evaluated = generates ? try evaluatedConfig() : nil
    let site = SiteFiles(spec.site)
    guard site.errors.isEmpty else { throw Faults(errors: site.errors) }
    let progress = DownloadProgress(clock: clock)
    let artifacts = Artifacts(cache: folder.cachePath, progress: progress.show)
    var faults: [ForgeError] = []
    func find(_ source: ArtifactSource?, _ artifact: Artifact) async -> LocalArtifact? {
      guard let source else { return nil }
      defer { progress.end() }
      do throws(ForgeError) {
        return try await artifacts.fetch(source, as: artifact)
      } catch {
        faults.append(error)
        return nil
      }
    }
    let image = spec.imported == nil ? await find(spec.image.source, .image) : .unneeded
    let installer = generates ? await find(spec.dcos.installer, .installer) : .unneeded
    let nginx = await find(spec.dcos.nginxArchive, .nginxArchive)
    var genconf: GenconfFiles?
    do throws(ForgeError) {
      genconf = try GenconfDirectory(path: spec.dcos.genconf).read()
    } catch {
      faults.append(error)
    }
    guard faults.isEmpty, let image, let installer, let genconf else {
      throw Faults(errors: faults)
    }
    var wanted = WantedCluster(
      spec: spec, keys: keys, image: image, installer: installer,
      nginxArchive: nginx,
      genconf: evaluated.map(genconf.with(config:)) ?? genconf)
    wanted.siteFiles = site.texts
    wanted.isFromFile = !file.isBuiltIn
    wanted.usesPreparedLayer = !layers.noLayer
    wanted.acceptsRisk = risk?.acceptRisk ?? false
    wanted.drainsAgents = risk?.drain ?? false
    wanted.workstation = await Workstation.current()
    return wanted
  }
}

extension Session {
  /// DC/OS's configuration for the installer, with what follows from the nodes filled in.
  ///
  /// Nil when the folder cannot be read. Prints warnings; throws ``InvalidConfiguration`` when
  /// DC/OS would refuse it or nodes would break.
  private func evaluatedConfig() throws -> [UInt8]? {
    guard let contents = try? GenconfDirectory(path: spec.dcos.genconf).contents() else {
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

/// Several errors that were found together.
struct Faults: Error {
  /// The errors; the first decides the exit code.
  var errors: [ForgeError]
}
