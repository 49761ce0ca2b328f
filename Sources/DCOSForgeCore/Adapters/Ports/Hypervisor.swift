package import ForgeModel

/// One libvirt connection, in libvirt's own verbs and our own values.
///
/// Real: `Libvirt/LibvirtHypervisor`. Simulated: `Simulation/SimulatedHypervisor`. Both pass the
/// same contract suite. All methods throw ``ForgeError`` of category `hypervisor`; a connection
/// that broke has disposition `retry`. Creating what exists already under the same name throws a
/// `final` error, removing what is not there succeeds. No method waits for a guest. In a cancelled
/// task nothing is begun, ``removeLease(uuid:)`` excepted: category `interrupted` is thrown
/// instead. Every call passes the ``LeaseFence`` first.
package protocol Hypervisor: LeaseStore {
  /// Reads what the host is and has left.
  func host() async throws(ForgeError) -> HostFacts

  /// What the host has under the name of a network interface; nil when there is none.
  ///
  /// Throws also where libvirt has no driver for the host's interfaces.
  func bridge(_ name: String) async throws(ForgeError) -> BridgeRecord?

  /// Lists the networks, by name.
  func networks() async throws(ForgeError) -> [NetworkRecord]
  /// Defines (or redefines, same UUID) a persistent network with autostart, and starts it.
  ///
  /// On a running network, host entries are added and removed live, without a restart; another
  /// range, gateway or mode throws, because guests would lose their link.
  func ensureNetwork(_ definition: NetworkDefinition) async throws(ForgeError)
  /// Stops and undefines the network with that UUID.
  func removeNetwork(uuid: String) async throws(ForgeError)

  /// Lists the storage pools, by name, and looks into none: libvirt stops a pool whose scan fails.
  func pools() async throws(ForgeError) -> [PoolRecord]
  /// What is in the pool with that UUID, freshly scanned; nil when there is no such pool or it does
  /// not run.
  func poolContents(uuid: String) async throws(ForgeError) -> PoolContents?
  /// Reads the directory of a pool that is not defined, and downloads the volumes that `select`
  /// picks from its listing; nil if the pool is defined, or there is no such directory.
  ///
  /// A transient pool with that UUID is stopped. Throws if another pool has the name or directory.
  func scanDirectory(
    of definition: PoolDefinition, downloading select: @escaping @Sendable ([String]) -> [String]
  ) async throws(ForgeError) -> PoolDirectory?
  /// Defines a persistent directory pool with autostart, builds its directory, and starts it.
  ///
  /// Unless `adoptingFiles`, a new pool refuses a directory that has files, and leaves it as it is.
  func ensurePool(_ definition: PoolDefinition, adoptingFiles: Bool) async throws(ForgeError)
  /// Starts the pool with that UUID as it is defined, with an empty folder where its own is gone;
  /// no pool is no error.
  func startPool(uuid: String) async throws(ForgeError)
  /// Deletes the volumes that are ours of the pool with that UUID, then stops and undefines it; one
  /// that holds others throws and stays.
  ///
  /// Its folder goes too when it has the pool's name; any other is the operator's.
  func removePool(
    uuid: String, where isOurs: @escaping @Sendable (String) -> Bool
  ) async throws(ForgeError)

  /// Creates an empty or overlay volume; an overlay smaller than its backing volume throws.
  func createVolume(_ volume: VolumeDefinition, in pool: String) async throws(ForgeError)
  /// Grows a volume if it is smaller, and keeps its content; false if there is no such volume.
  ///
  /// Growing throws while a running domain uses the volume.
  func growVolume(_ volume: VolumeDefinition, in pool: String) async throws(ForgeError) -> Bool
  /// Those of these volumes that a running pool has whole.
  func volumes(_ names: [String], in pool: String) async throws(ForgeError) -> [VolumeRecord]

  /// Creates a volume and fills it through a stream.
  ///
  /// The name appears in ``PoolContents/volumes`` only once the content is whole; what an upload
  /// that was cut off left behind is replaced by the next one. A file that is not what its checksum
  /// says leaves no volume. A cancelled task's upload stops within one chunk and throws category
  /// `interrupted`. `progress` gets the number of bytes sent so far.
  func uploadVolume(
    _ volume: VolumeDefinition, in pool: String, from content: ByteSource,
    progress: @escaping @Sendable (Int64) -> Void
  ) async throws(ForgeError)
  /// The content of a volume; throws if it is longer than `limit` bytes.
  func downloadVolume(_ name: String, in pool: String, limit: Int) async throws(ForgeError)
    -> [UInt8]
  /// These files and those of their backing chains, by path, as far as a running pool has them.
  func files(at paths: Set<String>) async throws(ForgeError) -> [String: VolumeRecord]
  func deleteVolume(_ name: String, in pool: String) async throws(ForgeError)

  /// Lists the domains, by name, with our marks; leases are not among them.
  ///
  /// `withDefinitions` adds the disks that a running domain gets only at its next start.
  func domains(withDefinitions: Bool) async throws(ForgeError) -> [DomainRecord]
  /// Defines a persistent domain, validated against libvirt's schema; redefines the one with the
  /// same UUID.
  ///
  /// Its pools must exist; its volumes need not, until it starts.
  func defineDomain(_ definition: DomainDefinition) async throws(ForgeError)
  /// Gives the definition of a domain that is off these parts, its missing data disks and its mark;
  /// whatever else it has stays.
  func resizeDomain(
    to definition: DomainDefinition, parts: Set<MachinePart>
  ) async throws(ForgeError)
  /// Starts a domain; one that runs already is left as it is, a paused or saved one is resumed.
  func startDomain(uuid: String) async throws(ForgeError)
  /// Sets whether a domain starts with its host.
  func setAutostart(_ isOn: Bool, uuid: String) async throws(ForgeError)

  /// Connects a domain's network interface, in the running guest and in the definition.
  func setLinkUp(uuid: String) async throws(ForgeError)
  /// Puts a running domain back on its bridge, which must exist.
  func reattach(uuid: String) async throws(ForgeError)

  /// Stops a domain at once, as if its power was cut; a saved one loses its memory.
  func destroyDomain(uuid: String) async throws(ForgeError)
  /// Asks the guest to power itself off; a domain that is off already is left as it is.
  ///
  /// `time`, in seconds since 1970, becomes its ``DomainRecord/shutdownRequested``.
  func shutDownDomain(uuid: String, at time: Int64) async throws(ForgeError)
  /// Undefines a domain that does not run, with its snapshots' metadata, managed save and console
  /// volume; one that runs throws.
  func undefineDomain(uuid: String) async throws(ForgeError)
  /// Replaces the mark of a domain, whether or not it runs; throws when there is no such domain.
  func setMetadata(_ metadata: VMMetadata, uuid: String) async throws(ForgeError)
  /// The addresses under which the host knows the machine, sorted: those of its ARP table, or else
  /// those its DHCP server has leased; none when nothing is known or the domain does not run.
  func addresses(uuid: String) async throws(ForgeError) -> [IPv4Address]
  /// The domain's definition as libvirt's XML, without secrets; throws when there is no such
  /// domain.
  func domainXML(uuid: String) async throws(ForgeError) -> String
  /// The last lines of the serial console's log, which spans boots; empty when it cannot be had.
  func consoleTail(uuid: String, lines: Int) async -> String
  /// Connects the serial console of a domain that runs; throws when it does not, or when somebody
  /// has its console already.
  func openConsole(uuid: String) async throws(ForgeError) -> any SerialConsole

  /// Lists the snapshots of all domains, by domain and name.
  func snapshots() async throws(ForgeError) -> [SnapshotRecord]
  /// Keeps disks, definition and mark of a domain that is off, under a name.
  func createSnapshot(_ name: String, uuid: String) async throws(ForgeError)
  /// Gives a domain that is off the disks, the definition and the mark of a snapshot; it stays off.
  func revertDomain(uuid: String, to snapshot: String) async throws(ForgeError)
  /// Deletes a snapshot, whether or not the domain runs; what the domain has now stays.
  func deleteSnapshot(_ name: String, uuid: String) async throws(ForgeError)
}

/// Where the runs of all operators see a cluster's lease.
package protocol LeaseStore: Sendable {
  /// The lease on the cluster of that name; nil when there is none, whatever else has its domain's
  /// name.
  func lease(of cluster: String) async throws(ForgeError) -> Lease?
  /// Puts a lease there: of several at once, one succeeds and the others throw as for a name that
  /// is taken.
  ///
  /// The same lease again, by UUID, replaces it.
  func createLease(_ lease: Lease) async throws(ForgeError)
  /// Replaces what the lease of that UUID says; false when it is gone.
  func renewLease(_ lease: Lease) async throws(ForgeError) -> Bool
  /// Removes the lease of that UUID, also in a cancelled task; a domain that is no lease is left as
  /// it is.
  func removeLease(uuid: String) async throws(ForgeError)
}

/// The serial console of one machine, until it is closed or the machine stops.
package protocol SerialConsole: Sendable {
  /// What the machine printed since the last call; waits for it, and is empty at the console's end.
  ///
  /// In a cancelled task it throws category `interrupted`.
  func receive() async throws(ForgeError) -> [UInt8]
  /// Types on the machine.
  func send(_ bytes: [UInt8]) async throws(ForgeError)
  /// Gives the console back, for others to open.
  func close() async
}

/// Turns the texts of a NoCloud seed, by file name, into a disk image.
package typealias SeedBuilder =
  @Sendable (_ files: [String: String]) async throws(ForgeError) -> [UInt8]
