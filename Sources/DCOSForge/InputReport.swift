import ForgeConfiguration
import ForgeEngine
import ForgeFiles
import ForgeGenconf
import ForgeModel
import ForgeReporting

/// The errors and warnings that `validate` finds in the cluster file and the DC/OS configuration.
struct InputReport {
  /// The cluster, or nil if no cluster file was read or it has errors.
  private(set) var spec: ClusterSpec?
  private(set) var findings: [Finding] = []
  /// The same findings, for machine-readable output.
  private(set) var records: [FindingRecord] = []
  /// Whether the DC/OS installer would accept the configuration, or nil if none was evaluated.
  private(set) var verdict: GenconfEvaluation.Verdict?
  private var version = DCOSVersion.default
  private var upgrade: UpgradeFindings?
  private var name = ""

  /// Validates a genconf directory without a cluster file, and any upgrade from `installed`.
  init(
    genconf: String, _ version: DCOSVersion, from installed: DCOSVersion?, _ silenced: Set<String>
  ) throws(ForgeError) {
    var contents = try GenconfDirectory(path: genconf).contents()
    self.version = version
    addUpgrade(from: installed, silenced)
    let builtIn = ClusterFileReader(environment: [:])
      .read(ClusterFileReader.emptyFile, file: "", baseDirectory: "/").cluster
    // `init` leaves the parameters that are derived from the cluster file out of the DC/OS
    // configuration. Fill them in from the built-in default cluster, so that they are not reported
    // as missing.
    if var builtIn, ShippedGenconf.followsClusterFile(contents.config) {
      builtIn.dcos.version = version
      contents = try GenconfDirectory(of: builtIn, path: genconf).contents()
      contents.config +=
        FilledGenconf(config: contents.config, file: "", cluster: builtIn).additions
    }
    let review = EvaluatedGenconf(
      config: contents.config, file: contents.configPath, contents: contents.asInstallerSees,
      version: version, installed: installed, silenced: silenced)
    add(review, contents, silenced)
  }

  /// Validates a cluster file and its genconf directory, which `genconf` overrides.
  init(
    _ options: ClusterOptions, genconf: String?, version: DCOSVersion?,
    from installed: DCOSVersion?, _ silenced: Set<String>
  ) throws(ForgeError) {
    let (input, reading) = try options.read()
    name = input.isBuiltIn ? "no \(input.name), built-in cluster" : input.name
    findings = reading.findings.filter { $0.severity == .error || !silenced.contains($0.id) }
    records = findings.map(FindingRecord.init)
    guard var spec = reading.cluster else { return }
    if let version { spec.dcos.version = version }
    self.spec = spec
    self.version = spec.dcos.version
    addUpgrade(
      from: installed, silenced, at: version == nil ? reading.dcosVersionPosition : nil,
      in: input.bytes)
    addSiteFiles(SiteFiles(spec.site), silenced)
    do throws(ForgeError) {
      let contents = try GenconfDirectory(of: spec, path: genconf).contents()
      let review = EvaluatedGenconf(
        config: contents.config, file: contents.configPath, contents: contents.asInstallerSees,
        for: spec, installed: installed, silenced: silenced)
      add(review, contents, silenced)
    } catch {
      guard genconf == nil else { throw error }
      // A cluster file may be validated before genconf/ exists, so its absence is only a warning.
      let isAbsent = GenconfDirectory(of: spec).isAbsent
      let finding = Finding(
        id: "genconf-missing", severity: isAbsent ? .warning : .error,
        "the DC/OS configuration was not checked: \(error.description)", hint: error.advice)
      findings.append(finding)
      records.append(FindingRecord(finding))
    }
  }

  private mutating func addSiteFiles(_ files: SiteFiles, _ silenced: Set<String>) {
    let id = "site-file"
    let doubts = silenced.contains(id) ? [] : files.warnings(at: SystemClock().wallMilliseconds)
    let found =
      files.errors.map { Finding(id: id, $0.description, hint: $0.advice) }
      + doubts.map { Finding(id: id, severity: .warning, $0.description, hint: $0.advice) }
    findings += found
    records += found.map(FindingRecord.init)
  }

  private mutating func addUpgrade(
    from installed: DCOSVersion?, _ silenced: Set<String>, at place: SourcePosition? = nil,
    in file: [UInt8] = []
  ) {
    guard let installed else { return }
    let upgrade = UpgradeFindings(from: installed, to: version)
    self.upgrade = upgrade
    let findings = upgrade.findings(at: place).filter {
      $0.severity == .error || !silenced.contains($0.id)
    }
    self.findings += SourceText(file).quote(in: findings)
    records += findings.map(FindingRecord.init)
  }

  private mutating func add(
    _ review: EvaluatedGenconf, _ contents: GenconfDirectory.Contents, _ silenced: Set<String>
  ) {
    verdict = review.evaluation.verdict
    let ignored = contents.warnings.filter { !silenced.contains($0.id) }
    findings += ignored
    records += ignored.map(FindingRecord.init)
    findings += review.findings(of: contents.config, version)
    records += review.evaluation.findings.map { FindingRecord($0, in: contents.configPath) }
  }

  func fails(isStrict: Bool) -> Bool { findings.contains { $0.severity == .error || isStrict } }

  func summary(isVerbose: Bool, isStrict: Bool) -> [String] {
    var lines: [String] = []
    let isValid = !fails(isStrict: isStrict)
    if let spec {
      lines.append("\(name): \(isValid ? "valid, " : "")\(spec.summary)")
      if isVerbose { lines += spec.nodeTable }
    }
    if let upgrade { lines.append(upgrade.summary) }
    switch verdict {
    case .accepted where isValid: lines.append("DC/OS \(version) accepts the configuration")
    case .accepted:
      let kind = fails(isStrict: false) ? "errors" : "warnings (--strict)"
      lines.append("not valid: see the \(kind) above; DC/OS \(version) accepts the parameters")
    case .rejected: lines.append("DC/OS \(version) rejects the configuration")
    case nil: break
    }
    return lines
  }
}
