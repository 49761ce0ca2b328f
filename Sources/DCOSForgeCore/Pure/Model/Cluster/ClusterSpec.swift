/// The desired cluster as described by the cluster file, validated and with all defaults filled in.
package struct ClusterSpec: Hashable, Sendable {
  /// The name is also used for the cluster's libvirt objects and its state directory. It is a
  /// lowercase DNS label, except that it may contain underscores.
  package var name: String
  /// The ID distinguishes clusters that have the same name. Cluster files written before dcosforge
  /// 0.4.0 have no ID.
  package var id: String?
  /// The hypervisors are in cluster file order. An imported cluster has none; any other has at
  /// least one.
  package var hypervisors: [HypervisorSpec]
  package var network: NetworkSpec
  package var image: ImageSpec
  package var dcos: DCOSSpec
  package var ssh: SSHSpec
  package var packages: PackageSpec
  package var site = SiteSpec()
  package var time: TimeSpec
  package var limits: LimitSpec
  package var parallel: ParallelSpec
  /// These health checks do not affect the cluster's health, and are named as `status` shows them.
  package var ignoredChecks: [String] = []
  /// These are the settings of an imported cluster, or nil for a cluster that dcosforge installs.
  package var imported: ImportedSpec?
  /// The nodes are in cluster file order.
  package var nodes: [NodeSpec] { didSet { index = NodeIndex(nodes) } }
  private var index: NodeIndex

  package init(
    name: String, hypervisors: [HypervisorSpec] = [HypervisorSpec()], network: NetworkSpec,
    image: ImageSpec, dcos: DCOSSpec, ssh: SSHSpec = SSHSpec(),
    packages: PackageSpec = PackageSpec(), time: TimeSpec = TimeSpec(),
    limits: LimitSpec = LimitSpec(), parallel: ParallelSpec = ParallelSpec(), nodes: [NodeSpec]
  ) {
    self.name = name
    self.hypervisors = hypervisors
    self.network = network
    self.image = image
    self.dcos = dcos
    self.ssh = ssh
    self.packages = packages
    self.time = time
    self.limits = limits
    self.parallel = parallel
    self.nodes = nodes
    index = NodeIndex(nodes)
  }

  package func nodes(_ role: NodeRole) -> [NodeSpec] { index.byRole[role] ?? [] }

  /// The members are the nodes that run DC/OS: the masters and agents, in cluster file order.
  package var members: [NodeSpec] { nodes.filter { $0.role != .bootstrap } }

  package func node(_ name: NodeName) -> NodeSpec? { index.places[name].map { nodes[$0] } }

  /// The nodes' DNS domain is the one configured for the network, or else ``defaultDomain``.
  package var domain: String { network.domain ?? defaultDomain }

  /// The cluster's default DNS domain is `<name>.internal`, with underscores replaced by hyphens.
  /// ICANN reserves the top-level domain `internal` for private use.
  package var defaultDomain: String {
    String(name.map { $0 == "_" ? "-" : $0 }) + ".internal"
  }

  /// Returns the text that dcosforge stores on a machine that it did not create, to record which
  /// cluster and node the machine belongs to. A cluster is identified by its name and its masters'
  /// addresses. An imported cluster uses its ID instead of the addresses, because masters behind a
  /// load balancer get new addresses when they are replaced.
  package func claim(of node: NodeName) -> String {
    let id = imported.flatMap { $0.clusterID == ImportedSpec.unknownID ? nil : $0.clusterID }
    return id.map { "\(name) \(node) \($0)" } ?? claimByMasters(of: node)
  }

  /// Returns the ownership text for a machine that dcosforge did not create, in the form `CLUSTER
  /// NODE MASTER_IP,MASTER_IP,…`. dcosforge up to commit f3c29dd wrote this form on imported nodes
  /// too.
  package func claimByMasters(of node: NodeName) -> String {
    "\(name) \(node) \(nodes(.master).map(\.address.description).joined(separator: ","))"
  }

  /// Returns whether `claim`, the ownership text stored on a machine that dcosforge did not create,
  /// identifies that machine as the given node of this cluster.
  package func accepts(claim: String, of node: NodeName) -> Bool {
    let prefix = "\(name) \(node) "
    guard claim != self.claim(of: node) else { return true }
    guard imported != nil, claim.hasPrefix(prefix) else { return false }
    return claim.dropFirst(prefix.count).split(separator: ",").contains { address in
      nodes(.master).contains { $0.address == IPv4Address(address) }
    }
  }

  /// These nodes run on machines that dcosforge did not create, and are in cluster file order.
  package var existingNodes: [NodeSpec] { index.existing }

  /// This is the bootstrap node. It can be nil only for an imported cluster.
  package var bootstrap: NodeSpec? { nodes(.bootstrap).first }

  /// Nodes download DC/OS from this URL, at which the bootstrap node serves `genconf/serve`. The
  /// URL contains no password, so messages can show it.
  package var bootstrapURL: String {
    bootstrap.map { "http://\($0.address):\(dcos.port)" }
      ?? ArtifactSource(imported?.bootstrapURL ?? "").place
  }

  /// Returns the concurrency limits, with defaults derived from the hosts' CPUs. `hosts` is keyed
  /// by hypervisor name.
  package func parallel(on hosts: [String: HostFacts]) -> ParallelSpec {
    var parallel = parallel
    let emulates = hypervisors.contains { hypervisor in
      hosts[hypervisor.name].map { !hypervisor.usesKVM(on: $0) } ?? false
    }
    parallel.fillDefaults(
      processors: hosts.values.reduce(0) { $0 + $1.processors }, emulates: emulates)
    return parallel
  }
}

/// An index for the node lookups that every step performs. Scanning all nodes each time would take
/// quadratic time.
private struct NodeIndex: Hashable, Sendable {
  let places: [NodeName: Int]
  let byRole: [NodeRole: [NodeSpec]]
  let existing: [NodeSpec]

  init(_ nodes: [NodeSpec]) {
    places = Dictionary(nodes.indices.map { (nodes[$0].name, $0) }) { first, _ in first }
    byRole = Dictionary(grouping: nodes, by: \.role)
    existing = nodes.filter { $0.existing != nil }
  }
}

package struct HypervisorSpec: Hashable, Sendable {
  package enum Accelerator: String, CaseIterable, Sendable {
    /// VMs use KVM if the host is verified to support it, and QEMU's emulation otherwise.
    case auto
    /// VMs use KVM even if the host does not appear to support it.
    case kvm
    case emulation
  }

  /// The name comes from the cluster file, and is empty if the file has a single, unnamed
  /// hypervisor.
  package var name = ""
  package var uri = "qemu:///system"
  package var accelerator = Accelerator.auto
  /// This is the storage pool's directory on the host, or nil to use the default.
  package var poolPath: String?
  /// If true, the VMs may use more memory than the host has free.
  package var allowsOvercommit = false
  /// The nodes attach to this bridge of the host. If nil, they use the bridge that the network
  /// settings name.
  package var bridge: String?
  /// If true, no new VMs are created on this hypervisor.
  package var isClosed = false
  /// The cluster may use at most this much memory on this hypervisor. If nil, it may use all memory
  /// that is free.
  package var capacity: ByteCount?
  /// The weight sets this hypervisor's share of the VMs, relative to the other hypervisors.
  package var weight = 1
  /// If true, an unencrypted libvirt connection to a remote host is allowed.
  package var trustsNetwork = false
  /// If true, the VMs start when the host boots. If nil, libvirt's setting is left unchanged.
  package var autostart: Bool?

  package init() {}

  package func usesKVM(on host: HostFacts) -> Bool {
    switch accelerator {
    case .auto: host.offersKVM
    case .kvm: true
    case .emulation: false
    }
  }
}

package struct NetworkSpec: Hashable, Sendable {
  package enum Mode: String, CaseIterable, Sendable {
    /// dcosforge creates a libvirt network that reaches the outside through NAT on the host.
    case nat
    /// dcosforge creates a libvirt network with no route to the outside.
    case isolated
    /// The nodes use a bridge that already exists on the host, and dcosforge creates no network.
    case bridge
  }

  /// This names the libvirt network or, in bridge mode, the host's bridge.
  package var name: String
  package var mode: Mode
  package var cidr: IPv4Network
  /// In NAT mode, the nodes' default gateway is the host's own address.
  package var gateway: IPv4Address
  /// Nodes use these resolvers until DC/OS takes over DNS. If the list is empty, they use the
  /// gateway.
  package var resolvers: [IPv4Address]
  /// The nodes' DNS domain is lowercase. If nil, the cluster's default domain is used.
  package var domain: String?

  /// These are the name servers that must respond: the configured resolvers, or else the gateway.
  /// In bridge mode the gateway is not used, because it may not be a name server.
  package var nameServers: [IPv4Address] {
    resolvers.isEmpty && mode != .bridge ? [gateway] : resolvers
  }

  /// These are the resolvers that a VM actually uses: the gateway if none is configured, or else
  /// the first three, which is the limit in resolv.conf(5).
  package var guestResolvers: [IPv4Address] {
    resolvers.isEmpty ? [gateway] : Array(resolvers.prefix(3))
  }

  package init(
    name: String, mode: Mode = .nat, cidr: IPv4Network, gateway: IPv4Address,
    resolvers: [IPv4Address] = [], domain: String? = nil
  ) {
    self.name = name
    self.mode = mode
    self.cidr = cidr
    self.gateway = gateway
    self.resolvers = resolvers
    self.domain = domain
  }
}

/// A file on the workstation or at a URL, with its expected checksum.
package struct ArtifactSource: Hashable, Sendable {
  /// The location is an absolute path, or an `http`, `https` or `file` URL.
  package var location: String
  /// The checksum is nil if the operator gave none.
  package var sha256: SHA256Sum?
  /// This URL is downloaded if no file exists at ``location``.
  package var fallbackURL: String?
  /// The download from ``fallbackURL`` must have this checksum, unless the operator gave
  /// ``sha256``.
  package var fallbackSHA256: SHA256Sum?

  package init(_ location: String, sha256: SHA256Sum? = nil) {
    self.location = location
    self.sha256 = sha256
  }

  /// This is the location for use in messages, without a URL's user, password and query.
  package var place: String {
    guard isRemote else { return location }
    let scheme = location.hasPrefix("https") ? "https://" : "http://"
    let rest = Self.withoutQueries(location).dropFirst(scheme.count)
    let authority = rest.prefix { $0 != "/" && $0 != "?" }
    return scheme + (authority.lastIndex(of: "@").map { rest[rest.index(after: $0)...] } ?? rest)
  }

  /// Replaces the query and fragment of each URL in the text, up to the next whitespace, with `?…`.
  /// A query may contain a token under any parameter name.
  package static func withoutQueries(_ text: String) -> String {
    text.replacing(/(https?:\/\/[^\s?#]*)[?#]\S*/) { "\($0.1)?…" }
  }

  package var isRemote: Bool { location.hasPrefix("http://") || location.hasPrefix("https://") }
}

package struct ImageSpec: Hashable, Sendable {
  /// This published image is downloaded if no file exists at the default source path.
  package var name: CloudImage?
  /// This OS image must be in qcow2 format and include cloud-init.
  package var source: ArtifactSource
  /// This is the path of a kernel on the hypervisor host, for direct boot. If nil, VMs boot from
  /// their disks.
  package var kernel: String?
  /// This is the path of an initial RAM disk on the hypervisor host, for direct boot.
  package var initrd: String?
  /// This kernel command line is used only when libvirt boots a kernel directly, without the
  /// image's boot loader.
  package var kernelArguments: String?

  package init(source: ArtifactSource) { self.source = source }
}

package struct DCOSSpec: Hashable, Sendable {
  package var version: DCOSVersion
  /// The installer is the `dcos_generate_config.sh` of this DC/OS version.
  package var installer: ArtifactSource
  /// This is the absolute path of the local directory that contains `ip-detect` and `cluster.yaml`
  /// (or `config.yaml`).
  package var genconf: String
  /// The bootstrap node serves the installation files on this port.
  package var port: Int = 8080
  /// The bootstrap node runs this Docker image to serve the installation files.
  package var nginxImage = "nginx:1.25"
  /// This is a `docker save` archive of ``nginxImage``. If nil, the bootstrap node pulls the image.
  package var nginxArchive: ArtifactSource?
  /// This is the region name for Mesos fault domains, or nil to configure none.
  package var region: String?
  /// If true, nodes unpack the DC/OS packages ahead of time, before `dcos_install.sh` runs.
  package var stagesPackages = true

  package init(version: DCOSVersion, installer: ArtifactSource, genconf: String) {
    self.version = version
    self.installer = installer
    self.genconf = genconf
  }
}

package struct SSHSpec: Hashable, Sendable {
  /// This SSH user must be root or have passwordless sudo.
  package var user = "root"
  package var port = 22
  /// These additional public keys may log in, and are in authorized_keys format.
  package var authorizedKeys: [String] = []

  package init() {}

  /// Returns the SSH settings for one node. A machine that dcosforge did not create may have its
  /// own user and port.
  package func login(of node: NodeSpec) -> SSHSpec {
    var login = self
    login.user = node.existing?.user ?? user
    login.port = node.existing?.port ?? port
    return login
  }

  /// Returns whether the login user is known to be root. The result is false for an imported node
  /// whose user is left to ssh_config.
  package func isRoot(on node: NodeSpec) -> Bool {
    if let imported = node.existing?.login { return imported.user == "root" }
    return login(of: node).user == "root"
  }
}

package struct PackageSpec: Hashable, Sendable {
  /// A yum repository that dcosforge writes to nodes.
  package struct Repository: Hashable, Sendable {
    /// The repository's ID is used as both the section name and the name of its `.repo` file.
    package var id: String
    package var baseURL: String
    package var checksSignatures: Bool
    package var key: String?

    package init(id: String, baseURL: String, checksSignatures: Bool = true, key: String? = nil) {
      self.id = id
      self.baseURL = baseURL
      self.checksSignatures = checksSignatures
      self.key = key
    }
  }

  /// If this list is empty, dcosforge adds only Docker's CentOS repository.
  package var repositories: [Repository] = []
  /// If true, the image's own repositories are disabled while ``repositories`` are used.
  package var replacesRepositories = false
  package var dockerPackage = "docker-ce"
  /// Docker is pinned to this version. Docker 18.09 passes the preflight checks of every DC/OS
  /// release since 1.11.0.
  package var dockerVersion = "18.09.9"
  /// Enterprise Linux 8 nodes get this Docker version, or ``dockerVersion`` if this is nil.
  package var el8DockerVersion: String?

  package init() {}
}

package struct TimeSpec: Hashable, Sendable {
  package enum Server: Hashable, Sendable {
    /// The bootstrap node acts as the NTP server, using its own clock, which suits networks with no
    /// outside access.
    case bootstrap
    case host(String)
  }

  /// If this list is empty, nodes keep the image's own time configuration.
  package var servers: [Server] = []

  package init() {}
}

/// The timeouts for every wait in a run.
package struct LimitSpec: Hashable, Sendable {
  /// This timeout runs from starting a domain until SSH login works and cloud-init has finished.
  package var boot: Duration = .seconds(600)
  /// This timeout covers synchronizing a node's clock. chronyd needs seconds, but ntpd may need
  /// more than 15 minutes.
  package var timeSync: Duration = .seconds(300)
  /// This timeout covers installing packages, Docker and settings on one node.
  package var prerequisites: Duration = .seconds(1200)
  /// This timeout covers the operator's scripts for one phase on one node.
  package var scripts: Duration = .seconds(1200)
  /// This timeout covers the upload of one artifact.
  package var transfer: Duration = .seconds(3600)
  /// This timeout covers `dcos_generate_config.sh`, whose first run unpacks and loads a large
  /// image.
  package var generate: Duration = .seconds(1800)
  /// This timeout covers DC/OS's own preflight checks on one node.
  package var preflight: Duration = .seconds(300)
  /// This timeout covers `dcos_install.sh` on one node.
  package var install: Duration = .seconds(1800)
  /// This timeout runs from installing the masters until the ZooKeeper quorum is verified. DC/OS's
  /// documentation allows up to 15 minutes.
  package var quorum: Duration = .seconds(1200)
  /// This timeout runs from installing an agent until the Mesos leader lists it.
  package var join: Duration = .seconds(900)
  /// This timeout covers waiting for every component to be healthy.
  package var health: Duration = .seconds(900)
  /// This timeout covers connecting to one node and receiving one response during a health check.
  package var answer: Duration = .seconds(10)
  /// This timeout covers a guest's shutdown. It is long because systemd gives each unit 90 s to
  /// stop, and emulated guests are slow.
  package static let powerOff = Duration.seconds(300)

  package init() {}
}
