package import ForgeModel

/// Provides the libvirt operations that dcosforge needs on one hypervisor.
///
/// `LibvirtHypervisor` is the real implementation, and `SimulatedHypervisor` is the simulated one.
/// Both pass the same contract tests, and follow these rules:
///
/// - Methods throw a ``ForgeError`` of category `hypervisor`. If the connection broke, its
///   disposition is `retry`.
/// - Creating an object whose name is in use throws a `final` error. Removing an object that does
///   not exist succeeds.
/// - No method waits for a guest.
/// - In a canceled task, every method except ``removeLease(uuid:)`` throws an `interrupted` error
///   without starting.
/// - Every call first waits at the ``LeaseFence``.
package protocol Hypervisor: LeaseStore {
  /// Returns the host's version, capabilities and free resources.
  func host() async throws(ForgeError) -> HostFacts

  /// Describes the host network interface with this name, or returns nil if there is none. Throws
  /// if libvirt has no driver for the host's interfaces.
  func bridge(_ name: String) async throws(ForgeError) -> BridgeRecord?

  /// Lists the networks, sorted by name.
  func networks() async throws(ForgeError) -> [NetworkRecord]
  /// Defines a persistent network with autostart, and starts it. An existing network with the same
  /// UUID is redefined. On a running network, host entries are added and removed without a restart,
  /// and a dnsmasq that has died is started again. Changing its subnet, gateway or mode throws,
  /// because the guests would be disconnected.
  func ensureNetwork(_ definition: NetworkDefinition) async throws(ForgeError)
  /// Stops and undefines the network.
  func removeNetwork(uuid: String) async throws(ForgeError)

  /// Lists the storage pools, sorted by name. No pool is scanned, because libvirt stops a pool
  /// whose scan fails.
  func pools() async throws(ForgeError) -> [PoolRecord]
  /// Rescans the pool and returns its contents. Returns nil if the pool does not exist or is not
  /// active.
  func poolContents(uuid: String) async throws(ForgeError) -> PoolContents?
  /// Returns the names of the volumes that libvirt knows in the pool, without rescanning it. The
  /// list is empty if the pool does not exist or is not active.
  func knownVolumes(uuid: String) async throws(ForgeError) -> [String]
  /// Reads the directory of a pool that is not defined, and downloads the volumes that `select`
  /// picks from the listing. Returns nil if the pool is defined or the directory does not exist. A
  /// leftover transient pool with the same UUID is stopped. Throws if another pool has the same
  /// name or directory.
  func scanDirectory(
    of definition: PoolDefinition, downloading select: @escaping @Sendable ([String]) -> [String]
  ) async throws(ForgeError) -> PoolDirectory?
  /// Defines a persistent directory pool with autostart, creates its directory, and starts it.
  /// Unless `adoptingFiles` is true, defining a new pool over a directory that contains files
  /// throws and leaves the directory unchanged.
  func ensurePool(_ definition: PoolDefinition, adoptingFiles: Bool) async throws(ForgeError)
  /// Starts a defined pool, and recreates its directory if that is missing. It is not an error if
  /// the pool does not exist.
  func startPool(uuid: String) async throws(ForgeError)
  /// Deletes the volumes that `isOurs` selects, and then stops and undefines the pool. If any other
  /// volumes remain, this throws and keeps the pool. The directory is removed only if it is named
  /// after the pool, because any other directory belongs to the operator.
  func removePool(
    uuid: String, where isOurs: @escaping @Sendable (String) -> Bool
  ) async throws(ForgeError)

  /// Creates an empty volume or a qcow2 overlay. Throws if an overlay would be smaller than its
  /// backing volume.
  func createVolume(_ volume: VolumeDefinition, in pool: String) async throws(ForgeError)
  /// Grows a volume to the definition's capacity if it is smaller, and preserves its contents.
  /// Returns false if the volume does not exist. Throws if the volume must grow while a running
  /// domain uses it.
  func growVolume(_ volume: VolumeDefinition, in pool: String) async throws(ForgeError) -> Bool
  /// Returns a record for each of the named volumes that exists in the active pool. Partially
  /// uploaded volumes are omitted.
  func volumes(_ names: [String], in pool: String) async throws(ForgeError) -> [VolumeRecord]

  /// Creates a volume and uploads `content` into it.
  ///
  /// The name appears in ``PoolContents/volumes`` only once the upload is complete. The remains of
  /// an interrupted upload are replaced by the next one. If a file does not match its checksum, no
  /// volume is left.
  ///
  /// In a canceled task, the upload stops within one chunk and throws an `interrupted` error.
  /// `progress` receives the number of bytes sent so far.
  func uploadVolume(
    _ volume: VolumeDefinition, in pool: String, from content: ByteSource,
    progress: @escaping @Sendable (Int64) -> Void
  ) async throws(ForgeError)
  /// Returns the contents of a volume. Throws if the volume is larger than `limit` bytes.
  func downloadVolume(_ name: String, in pool: String, limit: Int) async throws(ForgeError)
    -> [UInt8]
  /// Returns records for the given files and for all files in their backing chains, keyed by path.
  /// Files that are not in an active pool are omitted.
  func files(at paths: Set<String>) async throws(ForgeError) -> [String: VolumeRecord]
  func deleteVolume(_ name: String, in pool: String) async throws(ForgeError)

  /// Lists the domains with their ownership metadata, sorted by name. Domains that represent leases
  /// are omitted. If `withDefinitions` is true, a running domain's record also includes the disks
  /// that it will get only at its next start.
  func domains(withDefinitions: Bool) async throws(ForgeError) -> [DomainRecord]
  /// Defines a persistent domain, validated against libvirt's schema. An existing domain with the
  /// same UUID is redefined. The domain's pools must exist. Its volumes are not needed until it
  /// starts.
  func defineDomain(_ definition: DomainDefinition) async throws(ForgeError)
  /// Updates a stopped domain from `definition`. This changes the given `parts`, adds missing data
  /// disks and replaces the ownership metadata. The rest of the domain's definition is preserved.
  func resizeDomain(
    to definition: DomainDefinition, parts: Set<MachinePart>
  ) async throws(ForgeError)
  /// Starts the domain, or resumes it if it is paused or saved. A running domain is left unchanged.
  func startDomain(uuid: String) async throws(ForgeError)
  /// Sets whether the domain starts when its host boots.
  func setAutostart(_ isOn: Bool, uuid: String) async throws(ForgeError)

  /// Sets the link of the domain's network interface to up, in both the running guest and the
  /// persistent definition.
  func setLinkUp(uuid: String) async throws(ForgeError)
  /// Reattaches a running domain to its bridge, which must exist.
  func reattach(uuid: String) async throws(ForgeError)

  /// Stops a domain immediately, as if its power were cut. A saved domain loses its saved memory.
  func destroyDomain(uuid: String) async throws(ForgeError)
  /// Requests a graceful shutdown of the guest. A domain that is already off is left unchanged.
  /// `time`, in seconds since 1970, is recorded as the domain's ``DomainRecord/shutdownRequested``.
  func shutDownDomain(uuid: String, at time: Int64) async throws(ForgeError)
  /// Undefines a stopped domain, and removes its snapshot metadata, managed save image and console
  /// volume. Throws if the domain is running.
  func undefineDomain(uuid: String) async throws(ForgeError)
  /// Replaces the ownership metadata of a running or stopped domain. Throws if the domain does not
  /// exist.
  func setMetadata(_ metadata: VMMetadata, uuid: String) async throws(ForgeError)
  /// Returns the VM's sorted addresses from the host's ARP table, or from the DHCP leases if the
  /// table has none. The result is empty if no address is known or the domain is not running.
  func addresses(uuid: String) async throws(ForgeError) -> [IPv4Address]
  /// Returns the domain's libvirt XML, without secrets. Throws if the domain does not exist.
  func domainXML(uuid: String) async throws(ForgeError) -> String
  /// Returns the last lines of the serial console log, which persists across boots. The result is
  /// empty if the log cannot be read.
  func consoleTail(uuid: String, lines: Int) async -> String
  /// Opens the serial console of a running domain. Throws if the domain is not running, or if its
  /// console is already in use.
  func openConsole(uuid: String) async throws(ForgeError) -> any SerialConsole

  /// Lists the snapshots of all domains, sorted by domain and then by name.
  func snapshots() async throws(ForgeError) -> [SnapshotRecord]
  /// Creates a snapshot of a stopped domain's disks, definition and ownership metadata.
  func createSnapshot(_ name: String, uuid: String) async throws(ForgeError)
  /// Reverts a stopped domain's disks, definition and ownership metadata to a snapshot. The domain
  /// stays off.
  func revertDomain(uuid: String, to snapshot: String) async throws(ForgeError)
  /// Deletes a snapshot of a running or stopped domain. The domain's current state is not affected.
  func deleteSnapshot(_ name: String, uuid: String) async throws(ForgeError)
}

/// Stores a cluster's lease in a place that the runs of all operators can see.
package protocol LeaseStore: Sendable {
  /// Returns the lease on the named cluster, or nil if there is none. A domain that merely has the
  /// lease's name does not count as a lease.
  func lease(of cluster: String) async throws(ForgeError) -> Lease?
  /// Creates a lease atomically. If several runs try at once, one succeeds and the others get the
  /// error for a name that is already in use. Creating a lease with the same UUID again replaces
  /// it.
  func createLease(_ lease: Lease) async throws(ForgeError)
  /// Updates the stored lease that has the same UUID. Returns false if that lease has been removed.
  func renewLease(_ lease: Lease) async throws(ForgeError) -> Bool
  /// Removes the lease with this UUID, even in a canceled task. A domain that is not a lease is
  /// left unchanged.
  func removeLease(uuid: String) async throws(ForgeError)
}

/// Represents a connection to a VM's serial console, which lasts until it is closed or the VM
/// stops.
package protocol SerialConsole: Sendable {
  /// Waits for output from the VM and returns it. Returns an empty array once the console has
  /// closed. In a canceled task, this throws an `interrupted` error.
  func receive() async throws(ForgeError) -> [UInt8]
  /// Sends the bytes to the VM as keyboard input.
  func send(_ bytes: [UInt8]) async throws(ForgeError)
  /// Releases the console, so that others can open it.
  func close() async
}

/// Builds a cloud-init NoCloud seed image from file contents that are keyed by file name.
package typealias SeedBuilder =
  @Sendable (_ files: [String: String]) async throws(ForgeError) -> [UInt8]
