import ForgeModel
import ForgePorts
import ForgeSupport

/// The internal snapshots of libvirt, which are stored inside a domain's disks.
extension SimulatedWorld {
  struct Snapshot: Sendable {
    var record: SnapshotRecord
    var domain: Domain
    /// The guest's state at the time of the snapshot, or nil if the VM had never booted.
    var machine: SimulatedNode?
    /// The closed agents, which Mesos's registry has on the masters' disks.
    var registry: (drained: Set<IPv4Address>, deactivated: Set<IPv4Address>, windows: String)
  }

  mutating func shutDownDomain(uuid: String, at time: Int64) throws(ForgeError) {
    let domain = try domain(uuid)
    guard domain.record.state.isOn else { return }
    domains[uuid]?.record.shutdownRequested = time
    change(.hypervisor(verb: "shut-down-domain", object: domain.record.name))
    guard let disk = domain.disk, machines[disk]?.isListening == true else { return }
    schedule(.shutsDown, within: timings.powerOff, disk: disk)
  }

  func snapshotRecords(on hypervisor: String) -> [SnapshotRecord] {
    domainRecords(on: hypervisor).flatMap { snapshots[$0.uuid, default: []] }.map(\.record)
      .sorted { ($0.domain, $0.name) < ($1.domain, $1.name) }
  }

  mutating func createSnapshot(_ name: String, uuid: String) throws(ForgeError) {
    let domain = try domainThatIsOff(uuid)
    guard !snapshots[uuid, default: []].contains(where: { $0.record.name == name }) else {
      throw Self.fault("snapshot \(name) already exists", on: domain.record.name)
    }
    let made = (VirtualClock.calendarStart + now.sinceStart.wholeMilliseconds) / 1000
    snapshots[uuid, default: []].append(
      Snapshot(
        record: SnapshotRecord(
          domain: uuid, name: name, made: made, disks: diskPaths(of: domain),
          metadata: domain.record.metadata),
        domain: domain,
        machine: domain.disk.flatMap { machines[$0] },
        registry: (ensemble.drained, ensemble.deactivated, ensemble.windows)))
    change(.hypervisor(verb: "create-snapshot", object: "\(domain.record.name) \(name)"))
  }

  mutating func revertDomain(uuid: String, to name: String) throws(ForgeError) {
    let domain = try domainThatIsOff(uuid)
    guard let snapshot = snapshots[uuid]?.first(where: { $0.record.name == name }) else {
      throw Self.fault("no snapshot \(name)", on: domain.record.name)
    }
    if let node = domain.record.metadata?.node, faults.contains(.revertFails(node)) {
      throw Self.fault("cannot restore snapshot \(name)", on: domain.record.name)
    }
    domains[uuid] = snapshot.domain
    domains[uuid]?.record.autostarts = domain.record.autostarts
    if let disk = snapshot.domain.disk, var machine = snapshot.machine {
      // The boot count must not decrease, or the events that were scheduled during earlier boots
      // would become valid again.
      machine.boots = max(machine.boots, machines[disk]?.boots ?? 0)
      add(machine)
      if machine.installedRole == .master {
        (ensemble.drained, ensemble.deactivated, ensemble.windows) = snapshot.registry
      }
    }
    change(.hypervisor(verb: "revert-domain", object: "\(domain.record.name) \(name)"))
  }

  mutating func deleteSnapshot(_ name: String, uuid: String) throws(ForgeError) {
    guard let place = snapshots[uuid]?.firstIndex(where: { $0.record.name == name }) else { return }
    // libvirt 11.3 with QEMU 10 cannot delete a running VM's snapshot if the snapshot's name has
    // unusual characters.
    if domains[uuid]?.record.state.isOn == true, name.contains(/[^A-Za-z0-9._-]/) {
      var error = Self.fault("cannot delete snapshot \(name)", on: uuid)
      error.observed = "Invalid job ID 'internal-snapshot-delete-\(name)'"
      throw error
    }
    snapshots[uuid]?.remove(at: place)
    let domain = domains[uuid]?.record.name ?? uuid
    change(.hypervisor(verb: "delete-snapshot", object: "\(domain) \(name)"))
  }

  private func domainThatIsOff(_ uuid: String) throws(ForgeError) -> Domain {
    let domain = try domain(uuid)
    guard [.shutoff, .crashed].contains(domain.record.state) else {
      throw Self.fault("the domain is not shut off", on: domain.record.name)
    }
    return domain
  }
}
