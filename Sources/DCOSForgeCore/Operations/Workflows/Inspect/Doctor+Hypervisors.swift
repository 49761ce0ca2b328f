import ForgeClusterAccess
import ForgeFiles
import ForgeHealth
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeSupport
internal import FoundationEssentials

extension Doctor {
  /// Checks the hypervisors and the cluster's objects on them. `isComplete` means that the OS image
  /// and the SSH keys are available, which comparing existing VMs with the cluster file requires.
  func host(_ wanted: WantedCluster, isComplete: Bool) async -> [DoctorCheck] {
    let identity = ClusterIdentity(spec)
    let answers = await hypervisors.observed(
      for: identity, clock: clock, seed: UInt64(bitPattern: clock.wallMilliseconds))
    var observed = ObservedCluster(hypervisors: [:])
    var checks: [DoctorCheck] = []
    for hypervisor in spec.hypervisors {
      switch answers[hypervisor.name] {
      case .success(let found):
        checks.append(Self.libvirt(hypervisor, found.host))
        checks += localFaults(hypervisor, found) + kvmDevice(hypervisor, found.host)
        checks += pools(hypervisor, found) + bootFiles(hypervisor, found.host)
        checks += await bridge(hypervisor) + lease(hypervisor)
        observed.hypervisors[hypervisor.name] = withLocalFreeSpace(found, hypervisor)
      case .failure(let error): checks.append(unreachableCheck(hypervisor, error))
      case nil: break
      }
    }
    checks += leftovers(in: observed)
    guard observed.hypervisors.count == spec.hypervisors.count else {
      let missing =
        "network, names, memory, disk, KVM: not checked until every hypervisor is reachable"
      return checks + [DoctorCheck("machines", on: spec.name, .unknown, missing)]
    }
    let planner = Planner(wanted, observed: observed)
    for hypervisor in spec.hypervisors {
      checks += planner.hostChecks(on: hypervisor.name).map { lines($0, hypervisor) }
    }
    if let space = observed.keptDisks.summary {
      checks.append(
        DoctorCheck("kept-disks", on: spec.name, .ok, "\(space); \(dcosforge: "disks") lists them"))
    }
    if !wanted.keys.hosts.isEmpty, let error = planner.ownership.obstacle {
      return checks + [DoctorCheck("machines", on: spec.name, error)]
    }
    return checks + machines(planner, observed, isComplete: isComplete)
  }

  // MARK: libvirt

  /// The oldest supported major version of libvirt.
  private static let oldestLibvirt = 8

  private static func libvirt(_ hypervisor: HypervisorSpec, _ host: HostFacts) -> DoctorCheck {
    let check = DoctorCheck("libvirt", on: hypervisor.uri, .ok, "\(host.version) on \(host.name)")
    guard isLibvirt(of: host, olderThan: [oldestLibvirt]) else { return check }
    return DoctorCheck("libvirt", on: hypervisor.uri, .fail, "\(host.version) is too old")
      .fixed(by: "install libvirt \(oldestLibvirt).0 or newer on \(host.name)")
  }

  private func unreachableCheck(_ hypervisor: HypervisorSpec, _ error: ForgeError) -> DoctorCheck {
    var check = DoctorCheck("libvirt", on: hypervisor.uri, error)
    // If libvirt's message matches a more specific known fault, use that fault's advice.
    if let known = KnownFaults.of(error), error.code == nil || known.code != error.code {
      check.remedies = known.addressed(toHypervisor: hypervisor.uri).next
      check.note = ""
      check.command = check.remedies.first?.command
    }
    return check
  }

  private func kvmDevice(_ hypervisor: HypervisorSpec, _ host: HostFacts) -> [DoctorCheck] {
    guard hypervisor.isLocal, let path = workstation.kvmDevice, let account = host.emulator,
      let hasACL = DirectoryInfo(path: path).deniesReadingOrWriting(to: account)
    else { return [] }
    let text =
      "user \(account.user), which runs the VMs, cannot open it"
      + (hasACL ? " unless its ACL grants access" : "")
      + ": VMs cannot use KVM, and libvirt may probe QEMU again at every call"
    return [
      DoctorCheck("kvm", on: path, .warn, text).fixed(
        by: "give it group kvm and mode 0660, add that user to the group, and restart libvirtd")
    ]
  }

  // MARK: storage

  /// Returns the observation with a local pool's free space taken from its file system. libvirt
  /// reports none before the pool exists, and afterward includes the blocks reserved for root
  /// (`f_bfree`), which QEMU cannot use.
  private func withLocalFreeSpace(
    _ found: ObservedHypervisor, _ hypervisor: HypervisorSpec
  ) -> ObservedHypervisor {
    let path = ClusterIdentity(spec).poolPath(on: hypervisor, found)
    guard hypervisor.isLocal, let room = DirectoryInfo(path: path).room else { return found }
    var found = found
    if found.poolContents == nil || FileManager.default.fileExists(atPath: path) {
      found.freeSpace = room
    }
    return found
  }

  // MARK: network

  private func bridge(_ hypervisor: HypervisorSpec) async -> [DoctorCheck] {
    guard spec.network.mode == .bridge else { return [] }
    let name = hypervisor.bridge ?? spec.network.name
    var answer: BridgeRecord?
    do throws(ForgeError) {
      answer = try await hypervisors.named(hypervisor.name).bridge(name)
    } catch {
      return [bridge(name, on: hypervisor, unread: error)]
    }
    // The check `network` has the kernel's own word on a local bridge.
    if hypervisor.isLocal, workstation.interfaces[name] != nil { answer?.isActive = true }
    return [Self.bridge(name, on: hypervisor.uri, answer)]
  }

  private func bridge(_ name: String, on host: HypervisorSpec, unread error: ForgeError)
    -> DoctorCheck
  {
    if host.isLocal, !workstation.interfaces.isEmpty, workstation.interfaces[name] == nil {
      return Self.bridge(name, on: host.uri, nil)
    }
    let check = DoctorCheck("bridge", on: name, error, .unknown)
    guard !error.needs(.startHypervisor) else { return check }
    return check.fixed(
      by: "for this check, install libvirt-daemon-driver-interface and restart libvirtd, or start "
        + "virtinterfaced.socket")
  }

  /// Ethernet's default MTU, with which VMs start and which the bridge must allow.
  private static let usualMTU = 1500

  static func bridge(_ name: String, on uri: String, _ found: BridgeRecord?)
    -> DoctorCheck
  {
    guard let found else {
      return DoctorCheck("bridge", on: name, .fail, "\(uri) has no interface of that name")
        .fixed(by: "create the bridge on that host, or set the correct one in network.name")
    }
    guard found.isBridge else {
      return DoctorCheck("bridge", on: name, .fail, "is an interface of \(uri), but not a bridge")
        .fixed(by: "set network.name to a bridge")
    }
    guard found.isActive else {
      let check =
        found.hasLinkedPort
        ? DoctorCheck("bridge", on: name, .fail, "is down on \(uri): its VMs would be unreachable")
        : DoctorCheck("bridge", on: name, .warn, "is down on \(uri), or has no port with a link")
      return check.fixed(
        by: "bring it up", .onHypervisor(["ip", "link", "set", "dev", name, "up"], uri: uri))
    }
    guard let mtu = found.mtu else {
      return DoctorCheck("bridge", on: name, .unknown, "exists; libvirt does not report its MTU")
    }
    guard mtu < usualMTU else { return DoctorCheck("bridge", on: name, .ok, "MTU \(mtu)") }
    let link = AdvisedCommand.onHypervisor(
      ["ip", "link", "set", "dev", name, "mtu", "\(usualMTU)"], uri: uri)
    return DoctorCheck(
      "bridge", on: name, .fail, "MTU \(mtu): too small for full-size packets (\(usualMTU) bytes)"
    ).fixed(by: "raise the MTU of the bridge and its ports on \(uri)", link)
  }

  // MARK: other runs and clusters

  private func lease(_ hypervisor: HypervisorSpec) async -> [DoctorCheck] {
    do throws(ForgeError) {
      guard let lease = try await hypervisors.named(hypervisor.name).lease(of: spec.name) else {
        return [DoctorCheck("lease", on: hypervisor.uri, .ok, "not held by any run")]
      }
      return [
        DoctorCheck("lease", on: hypervisor.uri, .warn, "\(lease.holder)").fixed(
          by: "wait for it with --lock-timeout; up takes over a stale lease")
      ]
    } catch {
      return [DoctorCheck("lease", on: hypervisor.uri, error, .unknown)]
    }
  }

  /// Reports other clusters on the hypervisors that have no state directory on the workstation.
  private func leftovers(in observed: ObservedCluster) -> [DoctorCheck] {
    spec.hypervisors.flatMap { hypervisor -> [DoctorCheck] in
      guard let found = observed.hypervisors[hypervisor.name] else { return [] }
      let pools = found.pools.compactMap { pool -> String? in
        guard pool.name.hasPrefix("dcosforge-") else { return nil }
        let cluster = String(pool.name.dropFirst("dcosforge-".count))
        return pool.uuid == ClusterIdentity.uuid("pool", cluster) ? cluster : nil
      }
      let vmMetadata = found.domains.compactMap(\.metadata?.cluster)
      let others = Set(pools + vmMetadata).filter { cluster in
        cluster != spec.name && !cluster.contains("/")
          && !FileManager.default.fileExists(atPath: "\(root)/\(cluster)")
      }
      return others.sorted().map { cluster in
        let machines = vmMetadata.count { $0 == cluster }
        return DoctorCheck(
          "leftover", on: hypervisor.uri, .ok,
          "cluster \(cluster) has \(machines.of("VM")) but no local state directory; "
            + "it may be another user's")
      }
    }
  }

  // MARK: what plan compares, too

  private func lines(_ check: HostCheck, _ hypervisor: HypervisorSpec) -> DoctorCheck {
    let name = check.kind.rawValue
    if let refusal = check.refusals.first {
      var line = DoctorCheck(name, on: hypervisor.uri, refusal)
      line.evidence = check.refusals.map(\.description).joined(separator: "\n")
      return line
    }
    guard check.warnings.isEmpty else {
      return DoctorCheck(
        name, on: hypervisor.uri, .warn, check.warnings.joined(separator: "\n"))
    }
    return DoctorCheck(name, on: hypervisor.uri, check.isKnown ? .ok : .unknown, check.seen)
  }

  private func machines(
    _ planner: Planner, _ observed: ObservedCluster, isComplete: Bool
  ) -> [DoctorCheck] {
    let owned = ClusterIdentity(spec).owned(among: observed.domains)
    guard isComplete || owned.isEmpty else {
      return [
        DoctorCheck(
          "machines", on: spec.name, .unknown,
          "\(owned.count.of("VM")): cannot be checked without the image and the state directory")
      ]
    }
    let refusals = planner.vmRefusals
    guard refusals.isEmpty else {
      return refusals.map { DoctorCheck("machines", on: spec.name, $0) }
    }
    let seen =
      owned.isEmpty
      ? "all names and addresses are free" : "\(owned.count) of \(spec.nodes.count) exist"
    return [DoctorCheck("machines", on: spec.name, .ok, seen)]
  }
}
