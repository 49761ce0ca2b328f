package import ForgeModel

/// The libvirt operations on one hypervisor.
///
/// `LibvirtHypervisor` and `SimulatedHypervisor` pass the same contract tests. Their errors have
/// the category `hypervisor`, and the disposition `retry` if the connection broke. Creating an
/// object whose name is in use throws a `final` error; removing one that does not exist succeeds.
///
/// Every call first waits at the ``LeaseFence``, and none waits for a guest. In a canceled task,
/// every method except ``removeLease(uuid:)`` throws an `interrupted` error without starting.
package protocol Hypervisor: LeaseStore {
  func host() async throws(ForgeError) -> HostFacts

  /// Returns the host's interface of this name. Throws if libvirt has no interface driver.
  func bridge(_ name: String) async throws(ForgeError) -> BridgeRecord?

  /// Lists the networks, sorted by name.
  func networks() async throws(ForgeError) -> [NetworkRecord]
  /// Defines or redefines a persistent network with autostart, and starts it. On a running network,
  /// host entries change without a restart, and a dead dnsmasq is started again. Changing the
  /// subnet, gateway or mode throws, because the guests would be disconnected.
  func ensureNetwork(_ definition: NetworkDefinition) async throws(ForgeError)
  /// Stops and undefines the network.
  func removeNetwork(uuid: String) async throws(ForgeError)

  /// Lists the pools by name without scanning them, because libvirt stops one whose scan fails.
  func pools() async throws(ForgeError) -> [PoolRecord]
  /// Rescans the pool and returns its contents, or nil if it is missing or inactive.
  func poolContents(uuid: String) async throws(ForgeError) -> PoolContents?
  /// Returns the names of the volumes without a rescan, or none if the pool is missing or inactive.
  func knownVolumes(uuid: String) async throws(ForgeError) -> [String]
  /// Reads the directory of a pool that is not defined, and downloads the volumes that `select`
  /// picks from the listing. Returns nil if the pool is defined or the directory does not exist. A
  /// leftover transient pool with the same UUID is stopped. Throws if another pool has the same
  /// name or directory.
  func scanDirectory(
    of definition: PoolDefinition, downloading select: @escaping @Sendable ([String]) -> [String]
  ) async throws(ForgeError) -> PoolDirectory?
  /// Defines a persistent directory pool with autostart, creates its directory, and starts it.
  /// Without `adoptingFiles`, a new pool over existing files throws and changes nothing.
  func ensurePool(_ definition: PoolDefinition, adoptingFiles: Bool) async throws(ForgeError)
  /// Starts the pool if it is defined, and recreates a missing directory.
  func startPool(uuid: String) async throws(ForgeError)
  /// Deletes the volumes that `isOurs` selects, then the pool, or throws if others remain. The
  /// directory is removed only if it is named after the pool; any other belongs to the operator.
  func removePool(
    uuid: String, where isOurs: @escaping @Sendable (String) -> Bool
  ) async throws(ForgeError)

  /// Creates an empty volume or a qcow2 overlay, which must not be smaller than its backing volume.
  func createVolume(_ volume: VolumeDefinition, in pool: String) async throws(ForgeError)
  /// Grows a smaller volume to the definition's capacity, preserving its contents. Returns false if
  /// it does not exist, and throws if it must grow while a running domain uses it.
  func growVolume(_ volume: VolumeDefinition, in pool: String) async throws(ForgeError) -> Bool
  /// Returns the records of the named volumes in an active pool, omitting missing and partial ones.
  func volumes(_ names: [String], in pool: String) async throws(ForgeError) -> [VolumeRecord]

  /// Creates a volume and uploads `content`, passing the bytes sent so far to `progress`. Only a
  /// complete upload appears in ``PoolContents/volumes``. The next upload replaces an interrupted
  /// one, and a checksum mismatch leaves no volume. Cancellation takes effect within one chunk.
  func uploadVolume(
    _ volume: VolumeDefinition, in pool: String, from content: ByteSource,
    progress: @escaping @Sendable (Int64) -> Void
  ) async throws(ForgeError)
  /// Returns the contents of a volume, or throws if it exceeds `limit` bytes.
  func downloadVolume(_ name: String, in pool: String, limit: Int) async throws(ForgeError)
    -> [UInt8]
  /// Returns the records of the files and their backing chains by path, for those in active pools.
  func files(at paths: Set<String>) async throws(ForgeError) -> [String: VolumeRecord]
  func deleteVolume(_ name: String, in pool: String) async throws(ForgeError)

  /// Lists the domains other than leases, sorted by name. With `withDefinitions`, a running
  /// domain's record includes the disks that it will get only at its next start.
  func domains(withDefinitions: Bool) async throws(ForgeError) -> [DomainRecord]
  /// Defines or redefines a persistent domain, validated against libvirt's schema. Its pools must
  /// exist, but its volumes are not needed until it starts.
  func defineDomain(_ definition: DomainDefinition) async throws(ForgeError)
  /// Changes `parts` of a stopped domain, adds missing data disks and replaces the ownership
  /// metadata. The rest of its definition is preserved.
  func resizeDomain(
    to definition: DomainDefinition, parts: Set<MachinePart>
  ) async throws(ForgeError)
  /// Starts the domain unless it is running, or resumes it if it is paused or saved.
  func startDomain(uuid: String) async throws(ForgeError)
  func setAutostart(_ isOn: Bool, uuid: String) async throws(ForgeError)

  /// Brings the network link up, in both the running guest and the persistent definition.
  func setLinkUp(uuid: String) async throws(ForgeError)
  /// Reattaches a running domain to its bridge, which must exist.
  func reattach(uuid: String) async throws(ForgeError)

  /// Stops a domain immediately, as if its power were cut. A saved domain loses its saved memory.
  func destroyDomain(uuid: String) async throws(ForgeError)
  /// Asks the guest to shut down unless it is off, and records `time`, in Unix seconds, as
  /// ``DomainRecord/shutdownRequested``.
  func shutDownDomain(uuid: String, at time: Int64) async throws(ForgeError)
  /// Undefines a stopped domain, with its snapshot metadata, managed save image and console volume.
  /// Throws if the domain is running.
  func undefineDomain(uuid: String) async throws(ForgeError)
  /// Replaces the ownership metadata of a running or stopped domain, which must exist.
  func setMetadata(_ metadata: VMMetadata, uuid: String) async throws(ForgeError)
  /// Returns a running VM's sorted addresses from the host's ARP table, or else from the DHCP
  /// leases. The result is empty if none is known or the VM is not running.
  func addresses(uuid: String) async throws(ForgeError) -> [IPv4Address]
  /// Returns the persistent definition of an existing domain, without secrets.
  func domainXML(uuid: String) async throws(ForgeError) -> String
  /// Returns the last lines of the console log, which spans boots, or nothing if it is unreadable.
  func consoleTail(uuid: String, lines: Int) async -> String
  /// Opens the serial console, or throws if the domain is not running or the console is in use.
  func openConsole(uuid: String) async throws(ForgeError) -> any SerialConsole

  /// Lists the snapshots of all domains, sorted by domain and then by name.
  func snapshots() async throws(ForgeError) -> [SnapshotRecord]
  /// Creates an internal snapshot of a stopped domain's disks, definition and ownership metadata.
  func createSnapshot(_ name: String, uuid: String) async throws(ForgeError)
  /// Reverts a stopped domain's disks, definition and ownership metadata, and leaves it off.
  func revertDomain(uuid: String, to snapshot: String) async throws(ForgeError)
  /// Deletes a snapshot of a running or stopped domain, without affecting its current state.
  func deleteSnapshot(_ name: String, uuid: String) async throws(ForgeError)
}

/// A place for a cluster's lease that the runs of all operators can see.
package protocol LeaseStore: Sendable {
  /// Returns the cluster's lease. A domain that merely has the lease's name does not count.
  func lease(of cluster: String) async throws(ForgeError) -> Lease?
  /// Creates a lease atomically, or replaces the one with the same UUID. Of several runs that try
  /// at once, all but one get the error for a name that is in use.
  func createLease(_ lease: Lease) async throws(ForgeError)
  /// Updates the lease that has the same UUID, or returns false if it has been removed.
  func renewLease(_ lease: Lease) async throws(ForgeError) -> Bool
  /// Removes the lease, even in a canceled task. A domain that is not a lease is left unchanged.
  func removeLease(uuid: String) async throws(ForgeError)
}

/// A connection to a VM's serial console, which lasts until it is closed or the VM stops.
package protocol SerialConsole: Sendable {
  /// Waits for output and returns it, or an empty array once the console has closed. Throws an
  /// `interrupted` error in a canceled task.
  func receive() async throws(ForgeError) -> [UInt8]
  func send(_ bytes: [UInt8]) async throws(ForgeError)
  func close() async
}

/// A function that builds a cloud-init NoCloud seed image from file contents, keyed by name.
package typealias SeedBuilder =
  @Sendable (_ files: [String: String]) async throws(ForgeError) -> [UInt8]
