import ForgeModel
import ForgeNodeProtocol

/// The output of the node scripts that generate, serve, fetch, preflight and install DC/OS.
extension SimulatedWorld {
  func generated(
    _ wanted: GenerateRequest, _ taskSchedule: TaskSchedule, _ node: SimulatedNode
  ) -> CommandResult {
    if taskSchedule.refusal == .noDirectory {
      return Self.failed("directory \(wanted.directory) does not exist")
    }
    let isThere = node.generated?.inputs == wanted.inputs
    let record: GenerateReport.Record =
      if taskSchedule.refusal == .corrupt {
        .init(state: "corrupt", installer: false)
      } else if taskSchedule.refusal == .unproved {
        .init(state: "unproved", installer: false, log: "generated: dcos-config--setup_0\n")
      } else if taskSchedule.steps.isEmpty, isThere {
        .init(state: "current", installer: true)
      } else if isThere {
        .init(state: taskSchedule.hasJoined ? "joined" : "generated", status: 0, installer: true)
      } else if let failure = node.generationFailure {
        .init(state: "failed", status: 1, installer: false, log: failure + "\n")
      } else {
        .init(state: "torn", installer: false)
      }
    return Self.printed(GenerateReport.text(record, scripts: isThere ? scripts(wanted) : []))
  }

  private func scripts(_ wanted: GenerateRequest) -> [UpgradeScript] {
    let target = faults.contains(.wrongInstaller) ? "1.10.0" : Self.release(in: wanted.inputs)
    return wanted.releases.map {
      UpgradeScript(
        release: $0.description, target: target, path: "/upgrade/\($0)/dcos_node_upgrade.sh",
        sum: SimulatedCluster.installer(of: wanted.inputs).description)
    }
  }

  func served(_ taskSchedule: TaskSchedule, _ node: SimulatedNode) -> CommandResult {
    var record: ServeReport.Record =
      switch taskSchedule.refusal {
      case .noDirectory?:
        .init(state: "nothing", detail: "genconf/serve/dcos_install.sh does not exist")
      case .noDocker?: .init(state: "no-image", detail: "docker: command not found")
      case .corrupt?, .unproved?, nil:
        taskSchedule.steps.isEmpty
          ? .init(state: "unchanged")
          : .init(state: "started", detail: "the container does not exist")
      }
    record.digests = node.generated?.files.listing ?? ""
    return Self.printed(ServeReport.text(record))
  }

  func fetched(_ url: String) -> CommandResult {
    let refused = "Failed to connect: Connection refused"
    let archive = "/bootstrap/simulated.bootstrap.tar.xz"
    let isServed = served(at: url) != nil
    func file(
      _ name: String, _ path: String, _ bytes: Int64, _ text: String = ""
    ) -> FetchReport.Record {
      isServed
        ? .init(name: name, path: path, bytes: bytes, text: text, url: url + path)
        : .init(
          name: name, path: path, bytes: 0, status: 7, http: 0, error: refused, url: url + path)
    }
    return Self.printed(
      FetchReport.text(
        [
          file("script", "/dcos_install.sh", 40_000),
          file("latest", "/bootstrap.latest", 10, "simulated"),
          file("archive", archive, 0, "Content-Length: 900000000\r\n"),
          file("sample", archive, 1 << 20),
        ], .init(text: isServed ? url + "/bootstrap/\n" : "")))
  }

  func preflighted(
    _ wanted: Installation, _ taskSchedule: TaskSchedule, _ node: SimulatedNode
  ) -> CommandResult {
    let state = InstallationRecord(
      state: node.scriptState, roles: node.roleFiles, detail: node.scriptDetail)
    guard state.state == "absent" || state.state == "broken" else {
      return Self.printed(PreflightReport.text(state))
    }
    let installer = installer(wanted)
    guard installs(wanted) else {
      return Self.printed(PreflightReport.text(state, installer: installer))
    }
    let lines =
      ["Checking if DC/OS is already installed: PASS (Not installed)"] + taskSchedule.preflight
    return Self.printed(
      PreflightReport.text(
        state, installer: installer,
        run: .init(status: taskSchedule.failures, text: lines.joined(separator: "\n") + "\n"),
        sockets: .init(text: "")))
  }

  func staged(_ url: String, _ taskSchedule: TaskSchedule, _ node: SimulatedNode) -> CommandResult {
    guard node.dcos == .absent else {
      return Self.printed(StageReport(.skipped, detail: "DC/OS is \(node.scriptState)").text)
    }
    guard servedRelease(at: url) != nil else {
      return Self.printed(StageReport(.failed, detail: "Connection refused").text)
    }
    return Self.printed(
      StageReport(taskSchedule.steps.isEmpty ? .present : .staged, detail: "70 packages").text)
  }

  private func installer(_ wanted: Installation) -> FetchedInstaller {
    let url = wanted.bootstrapURL + "/dcos_install.sh"
    return served(at: wanted.bootstrapURL).map {
      FetchedInstaller(url: url, sum: $0.files.installer.description)
    } ?? FetchedInstaller(url: url, sum: "", status: 7, http: 0, error: "Connection refused")
  }

  func installs(_ wanted: Installation) -> Bool {
    served(at: wanted.bootstrapURL)?.files == wanted.files
  }

  func installed(
    _ wanted: Installation, _ taskSchedule: TaskSchedule, _ node: SimulatedNode
  ) -> CommandResult {
    var record = InstallReport.Record(
      state: "failed", status: 1, dcos: node.scriptState, roles: node.roleFiles,
      detail: node.scriptDetail)
    if node.installedRole == wanted.role {
      if taskSchedule.steps.isEmpty {
        record.state = installedFrom(node) == wanted.inputs ? "unchanged" : "outdated"
      } else {
        record.state = taskSchedule.hasJoined ? "joined" : "installed"
      }
      record.status = taskSchedule.steps.isEmpty ? nil : 0
    } else if node.installedRole != nil {
      record.state = "other-role"
      record.status = nil
    } else if let failure = node.installationFailure, !taskSchedule.steps.isEmpty {
      record.journal = failure + "\n"
    } else if case .broken = node.dcos {
      record.state = "broken"
      record.status = nil
    } else if taskSchedule.steps.isEmpty {
      return Self.printed(InstallReport.text(installer: installer(wanted)))
    } else {
      record.state = "torn"
      record.status = nil
    }
    return Self.printed(InstallReport.text(record))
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
