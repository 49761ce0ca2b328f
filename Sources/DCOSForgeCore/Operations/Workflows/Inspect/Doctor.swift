import ForgeDCOS
import ForgeGenconf
package import ForgeHealth
package import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
package import ForgePorts
import ForgeRedaction
import ForgeState
import ForgeSupport

/// One thing that could stand in the way of `up`, with what was seen of it.
package struct DoctorCheck: Hashable, Sendable {
  /// What was looked at, such as `memory`.
  package var name: String
  /// On what: a hypervisor, a path, or this machine.
  package var subject: String
  /// ``HealthState/unknown`` when it could not be looked at.
  package var state: HealthState
  /// What was seen.
  package var evidence: String
  /// What to do; empty where nothing is wrong.
  package var fix = ""
  /// The lines for a shell that do it; empty where only the operator can choose.
  package var commands: [String] = []
  /// The id that `explain` takes; nil when no known fault fits.
  package var knownFault: String?

  init(_ name: String, on subject: String, _ state: HealthState, _ evidence: String) {
    self.name = name
    self.subject = subject
    self.state = state
    self.evidence = evidence
  }

  init(
    _ name: String, on subject: String, _ error: ForgeError, _ state: HealthState = .fail,
    commands: [String] = []
  ) {
    var error = error.redacted
    if error.subject == subject { error.subject = "" }  // it stands in a column of its own
    self.init(name, on: subject, state, error.description)
    fix = error.advice
    knownFault = KnownFaults.of(error)?.id
    self.commands = commands
  }

  func fixed(by fix: String, _ commands: [String] = []) -> DoctorCheck {
    var check = self
    check.fix = fix
    check.commands = commands
    return check
  }
}

/// Looks at everything that could stand in the way of `up`, in one pass: this machine, the files,
/// the hypervisors.
///
/// Nodes are not asked; `plan` and `repair` do that. Nothing is changed.
package struct Doctor: Sendable {
  let spec: ClusterSpec
  let root: String
  let hypervisors: Hypervisors
  let clock: any ForgeClock
  let workstation: Workstation

  /// What `doctor` calls the machine on which it runs.
  static let here = "this machine"

  /// The prefix of a command that needs root.
  var sudo: String { workstation.isRoot ? "" : "sudo " }

  /// Makes a look at a cluster's surroundings; `root` holds the state folders of all clusters.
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

  /// Makes all checks.
  package func examine() async -> [DoctorCheck] {
    let (keys, directory) = stateDirectory()
    let (image, contents) = await self.contents()
    let local = programs + temporaryDirectory + [timeOfDay, directory] + contents + [genconf]
    guard spec.imported == nil else { return local }
    var wanted = WantedCluster(
      spec: spec, keys: keys ?? ClusterKeys(userPublicLine: "", hosts: [:]))
    wanted.image = image ?? .unneeded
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
      // Without it only the evidence of a failure is lost.
      let state: HealthState = program == .tar ? .warn : .fail
      return DoctorCheck(program.rawValue, on: Self.here, state, "not installed: it \(purpose)")
        .fixed(by: "install it", ["\(sudo)apt-get install \(program.debianPackage)"])
    }
  }

  private var temporaryDirectory: [DoctorCheck] {
    guard let fault = workstation.temporaryDirectoryFault,
      Workstation.Program.xorriso.purpose(in: spec) != nil
    else { return [] }
    return [DoctorCheck("tmpdir", on: fault.subject, fault)]
  }

  private var timeOfDay: DoctorCheck {
    switch workstation.isClockSynchronised {
    case true?: DoctorCheck("clock", on: Self.here, .ok, "synchronized")
    case false?:
      DoctorCheck(
        "clock", on: Self.here, .warn, "not synchronized: log and lease timestamps may be wrong"
      ).fixed(by: "enable NTP", ["\(sudo)timedatectl set-ntp true"])
    case nil:
      DoctorCheck(
        "clock", on: Self.here, .unknown,
        (["timedatectl does not report the synchronization status"]
          + workstation.clockError.split(separator: "\n").prefix(1)).joined(separator: ": "))
    }
  }

  /// The keys are nil when they cannot be read.
  private func stateDirectory() -> (ClusterKeys?, DoctorCheck) {
    let path = "\(root)/\(spec.name)"
    do throws(ForgeError) {
      let directory = try StateDirectory(root: root, cluster: spec.name).selecting(spec)
      let keys = try directory.readKeys(for: spec).all
      if let fault = keys.faults.values.first { throw fault }
      try directory.checkUsable()
      return (keys, DoctorCheck("state", on: path, .ok, "writable, permissions OK"))
    } catch {
      let command = error.code == .openPermissions ? [error.advice] : []
      return (nil, DoctorCheck("state", on: path, error, commands: command))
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
      guard artifacts.isAtHand(source) else {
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
      ).fixed(by: "fix the errors that validate reports", ["dcosforge validate"])
    } catch {
      return DoctorCheck("genconf", on: path, error)
    }
  }
}
