import ForgeModel
import ForgeNodeProtocol
import ForgePorts
import ForgeSupport

extension SimulatedWorld {
  // MARK: generating

  /// Starts `dcos_generate_config.sh`, which keeps running even if the SSH connection closes.
  mutating func startGeneration(_ wanted: GenerateRequest, on disk: String) {
    guard var node = machines[disk] else { return }
    let delay = node.draw.duration(in: timings.generate)
    node.generation = (wanted, now.advanced(by: delay))
    node.generationFailure = nil
    // Without nodes to upgrade, the installer recreates the directory that nginx serves.
    if wanted.releases.isEmpty {
      node.generated = nil
      node.serving = nil
    }
    machines[disk] = node
    change(.changed(node.name, "generation"))
    schedule(.generationEnds, after: delay, disk: disk)
  }

  mutating func endGeneration(_ disk: String) {
    guard let node = machines[disk], let (wanted, _) = node.generation else { return }
    machines[disk]?.generation = nil
    groupsToWake.append(node.group)
    guard node.isSatisfied("docker:service") else {
      machines[disk]?.generationFailure = "docker should be installed and running"
      return
    }
    if case .generationRejected(let parameter, let message)? = faults.first(where: {
      if case .generationRejected = $0 { true } else { false }
    }) {
      machines[disk]?.generationFailure = "\(parameter): \(message)"
      return
    }
    guard case .bytes(let config)? = node.files[wanted.directory + "/genconf/config.yaml"] else {
      machines[disk]?.generationFailure = "No config file found at genconf/config.yaml"
      return
    }
    let masters = Self.masters(in: config)
    guard !masters.isEmpty else {
      machines[disk]?.generationFailure =
        "master_list: Must set master_list, no way to calculate value."
      return
    }
    machines[disk]?.generated = SimulatedNode.Generated(
      inputs: wanted.inputs, releases: wanted.releases,
      files: SimulatedCluster.servedFiles(of: wanted.inputs),
      masters: masters, genconf: ["config": Self.stored(config, masters: masters)])
    if case .bytes(let script)? = node.files[wanted.directory + "/genconf/ip-detect"] {
      machines[disk]?.generated?.genconf["detect_ip"] = script
    }
  }

  /// Returns the configuration as DC/OS stores it, with `master_list` as JSON inside a string.
  private static func stored(_ config: [UInt8], masters: [IPv4Address]) -> [UInt8] {
    let others = config.split(separator: 0x0A).filter {
      !$0.starts(with: "master_list:".utf8) && $0.first != UInt8(ascii: "-")
    }
    let list = masters.map { "\"\($0)\"" }.joined(separator: ", ")
    return Array(others.joined(separator: [0x0A])) + Array("\nmaster_list: '[\(list)]'\n".utf8)
  }

  /// Returns the addresses in `master_list`, which may be a YAML block or flow sequence.
  static func masters(in config: [UInt8]) -> [IPv4Address] {
    let lines = String(decoding: config, as: UTF8.self).split(whereSeparator: \.isNewline)
    guard let start = lines.firstIndex(where: { $0.hasPrefix("master_list:") }) else { return [] }
    let value =
      [lines[start].dropFirst("master_list:".count)]
      + lines[(start + 1)...].prefix { line in
        line.first.map { " -]#".contains($0) } ?? true
      }
    return value.flatMap { line in
      line.split { !"0123456789.".contains($0) }.compactMap { IPv4Address($0) }
    }
  }

  func served(at url: String) -> SimulatedNode.Generated? {
    let parts = url.dropFirst("http://".count).split(separator: ":")
    guard parts.count == 2, let address = IPv4Address(parts[0]), let port = Int(parts[1]),
      let disk = disk(at: address), let node = machines[disk], node.isListening,
      node.serving?.address == address, node.serving?.port == port,
      !faults.contains(.installerHangs)
    else { return nil }
    return node.generated
  }

  // MARK: installing

  func servedRelease(at url: String) -> String? {
    served(at: url).map { Self.release(in: $0.inputs) }
  }

  /// Returns the time to download and unpack packages. The share of two thirds is an assumption.
  static func unpacking(in installation: Duration) -> Duration { installation * 2 / 3 }

  /// Starts `dcos_install.sh`, which keeps running even if the SSH connection closes.
  mutating func startInstallation(_ wanted: Installation, on disk: String) {
    guard var node = machines[disk] else { return }
    if let served = served(at: wanted.bootstrapURL) {
      node.masters = served.masters
      node.genconf = served.genconf
      node.hasRecord = true
    } else if node.dcos == .absent {
      machines[disk]?.installationFailure = "curl: (7) Failed to connect to \(wanted.bootstrapURL)"
      return
    }
    var delay = node.draw.duration(in: timings.install)
    if wanted.usesStagedPackages, node.stage == Self.release(in: wanted.inputs) {
      delay -= Self.unpacking(in: delay)
    }
    node.stage = nil
    node.installation = (wanted, now, now.advanced(by: delay))
    node.installationFailure = nil
    if node.dcos == .absent {
      node.installedFrom = wanted.inputs
      node.attributes.files.configured = wanted.mesosAttributes
      node.attributes.files.applied = wanted.mesosAttributes
      node.attributes.files.zone = wanted.zone
    }
    node.dcos = .installing
    machines[disk] = node
    change(.dcos(node.name, .installing))
    schedule(.installationEnds, after: delay, disk: disk)
  }

  mutating func endInstallation(_ disk: String) {
    guard let node = machines[disk], let installation = node.installation else { return }
    machines[disk]?.installation = nil
    groupsToWake.append(node.group)
    if triggerFault(where: { $0 == .installFails(node.name) }) != nil {
      machines[disk]?.installationFailure = "Job for dcos-setup.service failed."
      return
    }
    if triggerFault(where: { $0 == .installBreaks(node.name) }) != nil {
      machines[disk]?.installationFailure = "No space left on device"
      setDCOS(.broken("left over: /opt/mesosphere"), on: disk)
      return
    }
    let role = installation.wanted.role
    setDCOS(.installed(role), on: disk)
    startDCOS(disk)
  }

  /// Interrupts an installation, as a reboot does. In its second half, `dcos-setup` is already
  /// enabled, so it resumes after the boot. In its first half, nothing of it remains.
  mutating func interruptInstallation(_ disk: String) {
    guard let node = machines[disk], let installation = node.installation else { return }
    let passed = now.since(installation.begins)
    if passed * 2 < installation.ends.since(installation.begins) {
      machines[disk]?.installation = nil
      setDCOS(.absent, on: disk)
    }
  }

  private mutating func setDCOS(_ state: DCOSState, on disk: String) {
    guard let name = machines[disk]?.name else { return }
    machines[disk]?.dcos = state
    emit(.dcos(name, state))
  }

  mutating func resumeDCOS(_ disk: String) {
    guard let node = machines[disk] else { return }
    if let installation = node.installation {
      let left = installation.ends.since(installation.begins)
      machines[disk]?.installation?.ends = now.advanced(by: left)
      schedule(.installationEnds, after: left, disk: disk)
    } else if node.installedRole != nil {
      startDCOS(disk)
    }
  }

  mutating func startDCOS(_ disk: String) {
    guard let node = machines[disk], let role = node.installedRole, !node.isHalfUpgraded,
      node.failedMounts.isEmpty
    else { return }
    if role != .master || !node.isFenced { machines[disk]?.dcosStarted = now }
    beginStartup(disk)
    if role == .master {
      if !machines.values.contains(where: { $0.exists && $0.runsZooKeeper }) {
        ensemble.members = node.masters.sorted()
      }
      startExhibitor(disk)
    } else {
      startAgent(disk)
    }
    advanceStartup(disk)
  }

  /// Starts Exhibitor, and schedules the start of ZooKeeper. Exhibitor is "latent" until its first
  /// poll, which finds ZooKeeper "down" and starts it (`MonitorRunningInstance.java` in
  /// dcos/exhibitor).
  mutating func startExhibitor(_ disk: String) {
    guard let delay = machines[disk]?.draw.duration(in: timings.zooKeeperStart),
      let node = machines[disk], node.exhibitorStarted == nil, !node.isFenced,
      node.outages["dcos-exhibitor.service"] == nil
    else { return }
    machines[disk]?.exhibitorStarted = now
    schedule(.zooKeeperStarts(now), after: exhibitorPeriod + delay, disk: disk)
    sendDuePrompts(on: disk)
  }

  /// Performs Exhibitor's first poll, which starts ZooKeeper unless a prompt has done so.
  mutating func startZooKeeper(_ disk: String, exhibitorStarted started: Moment) {
    guard let node = machines[disk], node.exhibitorStarted == started else { return }
    guard !node.runsZooKeeper else { return pollExhibitor(disk, started: started) }
    let view = exhibitorView
    machines[disk]?.exhibitorView = view
    guard launchZooKeeper(disk) else {
      return schedule(.zooKeeperStarts(started), after: .seconds(30), disk: disk)
    }
    // Exhibitor's polling interval does not start until the previous poll has finished, which adds
    // up to half a second.
    let pause = exhibitorPeriod...(exhibitorPeriod + .milliseconds(500))
    schedule(.exhibitorPolls(started), within: pause, disk: disk)
  }

  /// Starts ZooKeeper, and returns whether it runs.
  @discardableResult
  mutating func launchZooKeeper(_ disk: String) -> Bool {
    guard let node = machines[disk], !node.runsZooKeeper else { return true }
    guard !faults.contains(.zooKeeperCorrupt(node.name)), !node.data.hasTornEpoch else {
      journal.append(
        JournalLine(
          moment: now, node: node.name, unit: "dcos-exhibitor.service",
          text: "Unable to load database on disk"))
      return false
    }
    machines[disk]?.runsZooKeeper = true
    if node.data.isEmpty { replaceEtcdMember(with: node) }
    violation = violation ?? emptyQuorumViolation
    machines[disk]?.electing = now
    membershipChanged()
    if ensemble.mesosLeader != nil {
      schedule(.settles, within: timings.settling, disk: disk)
    }
    return true
  }

  /// Makes the other masters forget the etcd member that had a new master's address
  /// (`etcd_discovery.py` in dcos/dcos).
  private mutating func replaceEtcdMember(with new: SimulatedNode) {
    let masters = machines.values.filter { $0.installedRole == .master }
    let earlier = masters.filter { $0.name == new.name && $0.disk != new.disk }.map(\.disk)
    for peer in masters where peer.isUp && peer.name != new.name {
      machines[peer.disk]?.replacedEtcdMembers.formUnion(earlier)
    }
  }

  /// Returns whether the master's etcd exits at each start, because its member has been removed.
  func hasLostEtcdMembership(_ master: SimulatedNode) -> Bool {
    master.installedRole == .master
      && machines.values.contains { $0.isUp && $0.replacedEtcdMembers.contains(master.disk) }
  }

  mutating func settle(_ disk: String) {
    guard let node = machines[disk], !faults.contains(.neverHealthy(node.name)) else { return }
    machines[disk]?.startup.isOtherwiseSettled = !node.startup.pending.isEmpty
    if node.startup.pending.isEmpty { machines[disk]?.isSettled = true }
  }
}
