import ForgeDCOS
import ForgeFiles
import ForgeGenconf
package import ForgeHealth
package import ForgeModel
import ForgePlanning
package import ForgePorts
import ForgeRedaction
import ForgeSupport

package struct DoctorCheck: Hashable, Sendable {
  package var name: String
  /// The thing checked, such as a hypervisor, a path or the workstation.
  package var subject: String
  /// The outcome, which is ``HealthState/unknown`` if the check could not be performed.
  package var state: HealthState
  package var evidence: String
  /// The alternative ways to fix the problem.
  package var remedies: [Remedy] = []
  package var note = ""
  /// The ID to pass to `dcosforge explain`.
  package var knownFault: String?

  package var fix: String { [remedies.text, note].filter { !$0.isEmpty }.joined(separator: "; ") }

  /// The command that fixes the problem, unless the fix needs the operator's decision.
  package var command: AdvisedCommand?

  init(_ name: String, on subject: String, _ state: HealthState, _ evidence: String) {
    self.name = name
    self.subject = subject
    self.state = state
    self.evidence = evidence
  }

  init(_ name: String, on subject: String, _ error: ForgeError, _ state: HealthState = .fail) {
    var error = error.redacted
    if error.subject == subject { error.subject = "" }  // The subject is shown separately.
    self.init(name, on: subject, state, error.description)
    remedies = error.next.possible
    note = error.note
    knownFault = KnownFaults.of(error)?.id
  }

  func fixed(by fix: String, _ command: AdvisedCommand? = nil) -> DoctorCheck {
    var check = self
    check.remedies = [.external(.configureHost, fix, command: command)]
    check.note = ""
    check.command = command
    return check
  }
}

/// A read-only check of the workstation, files and hypervisors for anything that could fail `up`.
/// Querying the nodes is left to `plan` and `repair`.
package struct Doctor: Sendable {
  let spec: ClusterSpec
  let root: String
  let hypervisors: Hypervisors
  let clock: any ForgeClock
  let workstation: Workstation

  static let here = "this machine"

  /// Creates the checks. `root` contains the state directories of all clusters.
  package init(
    _ spec: ClusterSpec, root: String, hypervisors: Hypervisors, clock: any ForgeClock,
    workstation: Workstation
  ) {
    self.spec = spec
    self.root = root
    self.hypervisors = hypervisors
    self.clock = clock
    self.workstation = workstation
  }

  package func examine() async -> [DoctorCheck] {
    let (keys, directory) = stateDirectory()
    let (image, contents) = await self.contents()
    let local = programs + temporaryDirectory + [clockCheck, directory] + contents + [genconf]
    guard spec.imported == nil else { return local }
    var wanted = WantedCluster(
      spec: spec, keys: keys ?? ClusterKeys(userPublicLine: "", hosts: [:]))
    wanted.image = image ?? .placeholder
    wanted.workstation = workstation
    return local + (await host(wanted, isComplete: keys != nil && image != nil))
  }

  // MARK: this machine

  private var programs: [DoctorCheck] {
    Workstation.Program.allCases.compactMap { program in
      guard let purpose = program.purpose(in: spec) else { return nil }
      guard workstation.missingPrograms.contains(program) else {
        return DoctorCheck(program.rawValue, on: Self.here, .ok, purpose)
      }
      // A missing `tar` is only a warning, because its sole effect is that the diagnostic bundle of
      // a failure cannot be saved.
      let state: HealthState = program == .tar ? .warn : .fail
      return DoctorCheck(program.rawValue, on: Self.here, state, "not installed: it \(purpose)")
        .fixed(by: "install it", Remedy.install(program).command)
    }
  }

  private var temporaryDirectory: [DoctorCheck] {
    guard let fault = workstation.temporaryDirectoryFault,
      Workstation.Program.xorriso.purpose(in: spec) != nil
    else { return [] }
    return [DoctorCheck("tmpdir", on: fault.subject, fault)]
  }

  private var clockCheck: DoctorCheck {
    switch workstation.isClockSynchronised {
    case true?: DoctorCheck("clock", on: Self.here, .ok, "synchronized")
    case false?:
      DoctorCheck(
        "clock", on: Self.here, .warn, "not synchronized: log and lease timestamps may be wrong"
      ).fixed(by: "enable NTP", .local("timedatectl set-ntp true", asRoot: true))
    case nil:
      DoctorCheck(
        "clock", on: Self.here, .unknown,
        (["timedatectl does not report the synchronization status"]
          + workstation.clockError.split(separator: "\n").prefix(1)).joined(separator: ": "))
    }
  }

  private func stateDirectory() -> (ClusterKeys?, DoctorCheck) {
    let path = "\(root)/\(spec.name)"
    do throws(ForgeError) {
      let directory = try StateDirectory(root: root, cluster: spec.name).selecting(spec)
      let keys = try directory.readKeys(for: spec).all
      if let fault = keys.faults.values.first { throw fault }
      try directory.checkUsable()
      return (keys, DoctorCheck("state", on: path, .ok, "writable, permissions OK"))
    } catch {
      var check = DoctorCheck("state", on: path, error)
      if error.code == .openPermissions { check.command = error.next.first?.command }
      return (nil, check)
    }
  }

  // MARK: files

  private func contents() async -> (image: LocalArtifact?, [DoctorCheck]) {
    let artifacts = Artifacts(cache: "\(root)/\(spec.name)/cache", isReadOnly: true)
    var image: LocalArtifact?
    var checks: [DoctorCheck] = []
    let sources: [(String, ArtifactSource?, Artifact)] = [
      ("image", spec.imported == nil ? spec.image.source : nil, .image),
      ("installer", spec.bootstrap == nil ? nil : spec.dcos.installer, .installer),
      ("nginx", spec.dcos.nginxArchive, .nginxArchive),
    ]
    for (name, source, artifact) in sources {
      guard let source else { continue }
      guard artifacts.isAvailableLocally(source) else {
        checks.append(
          DoctorCheck(
            name, on: source.place, .unknown,
            source.isRemote
              ? "not downloaded yet; plan and up will download it"
              : "not found; plan and up will try \(Artifacts.effective(source).place)"))
        continue
      }
      do throws(ForgeError) {
        let found = try await artifacts.fetch(source, as: artifact)
        if artifact == .image { image = found }
        if let fault = found.fault(for: spec) { throw fault }
        let mismatch = PublishedInstaller.mismatch(found.sum, spec.dcos.version)
        checks.append(
          DoctorCheck(
            name, on: source.place, mismatch == nil ? .ok : .warn,
            mismatch ?? Self.text(found, source)))
      } catch {
        checks.append(DoctorCheck(name, on: source.place, error))
      }
    }
    checks += await BootFiles.faults(of: spec).map { DoctorCheck("image", on: $0.subject, $0) }
    checks += SiteFiles(spec.site).errors.map { DoctorCheck("site-file", on: $0.subject, $0) }
    return (image, checks)
  }

  private static func text(_ found: LocalArtifact, _ source: ArtifactSource) -> String {
    let size = ByteCount(bytes: found.content.count).rounded
    let disk = found.virtualSize.map { ", virtual size \($0.rounded)" } ?? ""
    return size + disk + (source.sha256 == nil ? ", no sha256 configured" : ", sha256 verified")
  }

  private var genconf: DoctorCheck {
    let path = spec.dcos.genconf
    do throws(ForgeError) {
      let directory = GenconfDirectory(of: spec)
      _ = try directory.read()
      let contents = try directory.contents()
      let errors = contents.evaluated(for: spec).evaluation.findings.filter {
        $0.severity == .error
      }
      guard let first = errors.first else {
        return DoctorCheck("genconf", on: path, .ok, "valid for DC/OS \(spec.dcos.version)")
      }
      return DoctorCheck(
        "genconf", on: path, .fail,
        "\(errors.count.of("error")), such as \(first.parameter): \(first.message)"
      ).fixed(by: "fix the errors that validate reports", .dcosforge("validate"))
    } catch {
      return DoctorCheck("genconf", on: path, error)
    }
  }
}
