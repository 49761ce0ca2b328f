import ForgeModel
import ForgeNodeProtocol

extension PreflightRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    try await run.work(run.time(\.preflight)) { world, node in
      let state = InstallationRecord(
        state: node.scriptState, roles: node.roleFiles, detail: node.scriptDetail)
      guard state.state == "absent" || state.state == "broken" else {
        return .printed(PreflightReport.text(state))
      }
      let installer = world.installer(installation)
      guard world.installs(installation) else {
        return .printed(PreflightReport.text(state, installer: installer))
      }
      var checks = node.preflightChecks(installation.version)
      for case .preflightFails(node.name, let check) in world.faults {
        checks.insert(("Checking if \(check):", false), at: 0)
      }
      let lines = checks.map { check in
        let verdict = check.passes ? "PASS" : "FAIL"
        return check.line.hasSuffix(":")
          ? "\(check.line) \(verdict)\n" : "\(verdict) \(check.line)\n"
      }
      let text = "Checking if DC/OS is already installed: PASS (Not installed)\n" + lines.joined()
      return .printed(
        PreflightReport.text(
          state, installer: installer, run: .init(status: checks.count { !$0.passes }, text: text),
          sockets: .init(text: "")))
    }
  }
}

extension StageRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    let node = try run.node
    guard node.dcos == .absent else {
      return .printed(StageReport(.skipped, detail: "DC/OS is \(node.scriptState)"))
    }
    let failure = CommandResult.printed(StageReport(.failed, detail: "Connection refused"))
    guard let release = try run.change({ world, _ in world.servedRelease(at: url) }) else {
      return failure
    }
    guard node.stage != release else {
      return .printed(StageReport(.present, detail: "70 packages"))
    }
    try run.change { $0.machines[$1.disk]?.stage = nil }
    // Unpacking the packages ahead of the installation takes half the usual unpacking time, because
    // two CPUs work in parallel.
    let time = SimulatedWorld.unpacking(in: try run.time(\.install)) / 2
    return try await run.work(time) { world, node in
      let release = world.servedRelease(at: url)
      world.machines[node.disk]?.stage = release
      world.change(.changed(node.name, "stage"))
      return release == nil ? failure : .printed(StageReport(.staged, detail: "70 packages"))
    }
  }
}

extension InstallRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    func report(_ state: String, status: Int? = nil) throws(ForgeError) -> CommandResult {
      let node = try run.node
      var record = InstallReport.Record(
        state: state, status: status, dcos: node.scriptState, roles: node.roleFiles,
        detail: node.scriptDetail)
      if state == "failed" { record.journal = (node.installationFailure ?? "") + "\n" }
      return .printed(InstallReport.text(record))
    }
    var node = try run.node
    if case .broken = node.dcos { return try report("broken") }
    if let role = node.installedRole {
      let isCurrent = try run.change { $0.installedFrom($1) == installation.inputs }
      return try report(
        role != installation.role ? "other-role" : isCurrent ? "unchanged" : "outdated")
    }
    let joins = node.installation != nil
    if !joins {
      let refusal = try run.change { world, _ in
        world.installs(installation) ? nil : world.installer(installation)
      }
      if let refusal { return .printed(InstallReport.text(installer: refusal)) }
      try await run.launch(after: .seconds(1)) { world, node in
        guard node.installation == nil, node.installedRole == nil else { return }
        world.startInstallation(installation, on: node.disk)
      }
    }
    try await run.wait { $1.installation?.ends }
    node = try run.node
    if node.installedRole == installation.role {
      return try report(joins ? "joined" : "installed", status: 0)
    }
    if node.installedRole != nil { return try report("other-role") }
    if node.installationFailure != nil { return try report("failed", status: 1) }
    return try report(node.scriptState == "broken" ? "broken" : "torn")
  }
}

extension SimulatedWorld {
  fileprivate func installer(_ wanted: Installation) -> FetchedInstaller {
    let url = wanted.bootstrapURL + "/dcos_install.sh"
    return served(at: wanted.bootstrapURL).map {
      FetchedInstaller(url: url, sum: $0.files.installer.description)
    } ?? FetchedInstaller(url: url, sum: "", status: 7, http: 0, error: "Connection refused")
  }

  func installs(_ wanted: Installation) -> Bool {
    served(at: wanted.bootstrapURL)?.files == wanted.files
  }
}

extension SimulatedNode {
  var scriptState: String {
    switch dcos {
    case .absent: "absent"
    case .installing: "installing"
    case .installed: "installed"
    case .broken: "broken"
    }
  }

  var scriptDetail: String {
    if case .broken(let detail) = dcos { detail } else { "simulated" }
  }

  /// The name of the node's role file in `/etc/mesosphere/roles`, or empty if there is none.
  var roleFiles: String {
    (installedRole ?? installation?.wanted.role)?.installerArgument ?? ""
  }
}
