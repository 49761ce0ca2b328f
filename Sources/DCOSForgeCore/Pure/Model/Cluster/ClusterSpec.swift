/// The cluster that the cluster file describes, validated and with all defaults filled in.
package struct ClusterSpec: Hashable, Sendable {
  /// The name of the cluster, its libvirt objects and its state directory. It is a lowercase DNS
  /// label, except that it may contain underscores.
  package var name: String
  /// The ID that tells clusters of the same name apart. dcosforge before 0.4.0 wrote none.
  package var id: String?
  /// The hypervisors, in file order. Only an imported cluster has none.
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
  /// The checks that do not affect the cluster's health, named as `status` shows them.
  package var ignoredChecks: [String] = []
  package var imported: ImportedSpec?
  /// The nodes, in file order.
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

  package var members: [NodeSpec] { nodes.filter { $0.role != .bootstrap } }

  package func node(_ name: NodeName) -> NodeSpec? { index.places[name].map { nodes[$0] } }

  package var domain: String { network.domain ?? defaultDomain }

  /// The default DNS domain, under `internal`, which ICANN reserves for private use.
  package var defaultDomain: String {
    String(name.map { $0 == "_" ? "-" : $0 }) + ".internal"
  }

  /// Returns the text that marks an existing machine as a node of this cluster. A cluster is
  /// identified by its name and its masters' addresses. An imported one uses its ID instead of the
  /// addresses, because masters behind a load balancer get new ones when they are replaced.
  package func claim(of node: NodeName) -> String {
    let id = imported.flatMap { $0.clusterID == ImportedSpec.unknownID ? nil : $0.clusterID }
    return id.map { "\(name) \(node) \($0)" } ?? claimByMasters(of: node)
  }

  /// Returns the text `CLUSTER NODE MASTER_IP,MASTER_IP,…` that marks a machine as this cluster's
  /// node. dcosforge up to commit f3c29dd wrote this form on imported nodes too.
  package func claimByMasters(of node: NodeName) -> String {
    "\(name) \(node) \(nodes(.master).map(\.address.description).joined(separator: ","))"
  }

  /// Returns whether `claim`, the marker stored on an existing machine, identifies it as `node`.
  package func accepts(claim: String, of node: NodeName) -> Bool {
    let prefix = "\(name) \(node) "
    guard claim != self.claim(of: node) else { return true }
    guard imported != nil, claim.hasPrefix(prefix) else { return false }
    return claim.dropFirst(prefix.count).split(separator: ",").contains { address in
      nodes(.master).contains { $0.address == IPv4Address(address) }
    }
  }

  /// The nodes on machines that dcosforge did not create, in file order.
  package var existingNodes: [NodeSpec] { index.existing }

  /// The bootstrap node, which only an imported cluster may lack.
  package var bootstrap: NodeSpec? { nodes(.bootstrap).first }

  /// The URL of `genconf/serve` on the bootstrap node. It has no password, so messages can show it.
  package var bootstrapURL: String {
    bootstrap.map { "http://\($0.address):\(dcos.port)" }
      ?? ArtifactSource(imported?.bootstrapURL ?? "").place
  }

  /// Returns the limits on parallel steps, with defaults from the CPUs of `hosts` (by hypervisor).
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

/// An index for the node lookups of every step, which would otherwise take quadratic time.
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
    /// KVM if the host is verified to support it, and QEMU's emulation otherwise.
    case auto
    /// KVM, even if the host does not appear to support it.
    case kvm
    case emulation
  }

  /// The name in the cluster file, which is empty for a single, unnamed hypervisor.
  package var name = ""
  package var uri = "qemu:///system"
  package var accelerator = Accelerator.auto
  /// The storage pool's directory on the host, or nil for the default.
  package var poolPath: String?
  /// Whether the VMs may use more memory than the host has free.
  package var allowsOvercommit = false
  /// The host's bridge for the nodes, or nil for the one that the network settings name.
  package var bridge: String?
  /// Whether the hypervisor is closed to new VMs.
  package var isClosed = false
  /// The most memory that the cluster may use here, or nil for all that is free.
  package var capacity: ByteCount?
  /// The hypervisor's share of the VMs, relative to the others.
  package var weight = 1
  /// Whether an unencrypted libvirt connection to a remote host is allowed.
  package var trustsNetwork = false
  /// Whether the VMs start when the host boots, or nil to leave libvirt's setting unchanged.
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
    /// A libvirt network that reaches the outside through NAT on the host.
    case nat
    /// A libvirt network with no route to the outside.
    case isolated
    /// A bridge that already exists on the host, for which dcosforge creates no network.
    case bridge
  }

  /// The name of the libvirt network or, in bridge mode, of the host's bridge.
  package var name: String
  package var mode: Mode
  package var cidr: IPv4Network
  /// The nodes' default gateway, which in NAT mode is the host's own address.
  package var gateway: IPv4Address
  /// The nodes' resolvers until DC/OS takes over DNS. If there are none, they use the gateway.
  package var resolvers: [IPv4Address]
  /// The nodes' DNS domain in lowercase, or nil for the cluster's default.
  package var domain: String?
  /// The sources that may reach the nodes although they are none, or nil if the key is not set.
  package var allowed: [AllowedSource]?

  /// The name servers that must respond. In bridge mode, the gateway is not assumed to serve DNS.
  package var nameServers: [IPv4Address] {
    resolvers.isEmpty && mode != .bridge ? [gateway] : resolvers
  }

  /// The resolvers that a VM actually uses. resolv.conf(5) allows at most three.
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

package struct ArtifactSource: Hashable, Sendable {
  /// An absolute path, or an `http`, `https` or `file` URL.
  package var location: String
  package var sha256: SHA256Sum?
  /// The URL to download if no file exists at ``location``.
  package var fallbackURL: String?
  /// The checksum of the download from ``fallbackURL``, unless ``sha256`` is set.
  package var fallbackSHA256: SHA256Sum?

  package init(_ location: String, sha256: SHA256Sum? = nil) {
    self.location = location
    self.sha256 = sha256
  }

  /// The location for messages, without a URL's user, password and query.
  package var place: String {
    guard isRemote else { return location }
    let scheme = location.hasPrefix("https") ? "https://" : "http://"
    let rest = Self.withoutQueries(location).dropFirst(scheme.count)
    let authority = rest.prefix { $0 != "/" && $0 != "?" }
    return scheme + (authority.lastIndex(of: "@").map { rest[rest.index(after: $0)...] } ?? rest)
  }

  /// Hides each URL's query and fragment, because any parameter may hold a token.
  package static func withoutQueries(_ text: String) -> String {
    text.replacing(/(https?:\/\/[^\s?#]*)[?#]\S*/) { "\($0.1)?…" }
  }

  package var isRemote: Bool { location.hasPrefix("http://") || location.hasPrefix("https://") }
}

package struct ImageSpec: Hashable, Sendable {
  /// The published image to download if no file exists at the default source path.
  package var name: CloudImage?
  /// The OS image, which must be in qcow2 format and include cloud-init.
  package var source: ArtifactSource
  /// The path of a kernel on the hypervisor host for direct boot, or nil to boot from the disk.
  package var kernel: String?
  /// The path of an initial RAM disk on the hypervisor host.
  package var initrd: String?
  package var kernelArguments: String?

  package init(source: ArtifactSource) { self.source = source }
}

package struct DCOSSpec: Hashable, Sendable {
  package var version: DCOSVersion
  /// The `dcos_generate_config.sh` of this version.
  package var installer: ArtifactSource
  /// The absolute path of the local directory with `ip-detect` and `cluster.yaml` or `config.yaml`.
  package var genconf: String
  /// The port on which the bootstrap node serves the installation files.
  package var port: Int = 8080
  /// The Docker image that serves the installation files.
  package var nginxImage = "nginx:1.25"
  /// A `docker save` archive of ``nginxImage``, or nil to pull the image.
  package var nginxArchive: ArtifactSource?
  /// The region for Mesos fault domains, or nil to configure none.
  package var region: String?
  /// Whether nodes unpack the DC/OS packages before `dcos_install.sh` runs.
  package var stagesPackages = true

  package init(version: DCOSVersion, installer: ArtifactSource, genconf: String) {
    self.version = version
    self.installer = installer
    self.genconf = genconf
  }
}

package struct SSHSpec: Hashable, Sendable {
  /// The user, who must be root or have passwordless sudo.
  package var user = "root"
  package var port = 22
  /// The additional public keys that may log in, in authorized_keys format.
  package var authorizedKeys: [String] = []

  package init() {}

  package func login(of node: NodeSpec) -> SSHSpec {
    var login = self
    login.user = node.existing?.user ?? user
    login.port = node.existing?.port ?? port
    return login
  }

  /// Returns whether SSH is known to log in to the node as root. It is false if ssh_config decides.
  package func isRoot(on node: NodeSpec) -> Bool {
    if let imported = node.existing?.login { return imported.user == "root" }
    return login(of: node).user == "root"
  }
}

package struct PackageSpec: Hashable, Sendable {
  /// A yum repository that dcosforge writes to nodes.
  package struct Repository: Hashable, Sendable {
    /// The name of both the section and the `.repo` file.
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

  /// The repositories to add. If there are none, only Docker's CentOS repository is added.
  package var repositories: [Repository] = []
  /// Whether the image's own repositories are disabled while ``repositories`` are used.
  package var replacesRepositories = false
  package var dockerPackage = "docker-ce"
  /// The pinned version. Docker 18.09 passes the preflight checks of every DC/OS since 1.11.0.
  package var dockerVersion = "18.09.9"
  /// The Docker version for Enterprise Linux 8, or nil for ``dockerVersion``.
  package var el8DockerVersion: String?

  package init() {}
}

package struct TimeSpec: Hashable, Sendable {
  package enum Server: Hashable, Sendable {
    /// The bootstrap node with its own clock, for networks with no outside access.
    case bootstrap
    case host(String)
  }

  /// The NTP servers. If there are none, nodes keep the image's own time configuration.
  package var servers: [Server] = []

  package init() {}
}

/// The timeouts for every wait in a run.
package struct LimitSpec: Hashable, Sendable {
  /// The time from starting a domain until SSH login works and cloud-init has finished.
  package var boot: Duration = .seconds(600)
  /// The time to synchronize a clock. chronyd needs seconds, but ntpd may need over 15 minutes.
  package var timeSync: Duration = .seconds(300)
  /// The time to install packages, Docker and settings on one node.
  package var prerequisites: Duration = .seconds(1200)
  /// The time for the operator's scripts of one phase, such as `after_install`, on one node.
  package var scripts: Duration = .seconds(1200)
  /// The time to upload one artifact.
  package var transfer: Duration = .seconds(3600)
  /// The time for `dcos_generate_config.sh`, whose first run unpacks and loads a large image.
  package var generate: Duration = .seconds(1800)
  /// The time for DC/OS's own preflight checks on one node.
  package var preflight: Duration = .seconds(300)
  /// The time for `dcos_install.sh` on one node.
  package var install: Duration = .seconds(1800)
  /// The time from installing the masters until the ZooKeeper quorum is verified. DC/OS's
  /// documentation allows up to 15 minutes.
  package var quorum: Duration = .seconds(1200)
  /// The time from installing an agent until the Mesos leader lists it.
  package var join: Duration = .seconds(900)
  /// The time for every component to become healthy.
  package var health: Duration = .seconds(900)
  /// The time for a health check to connect to one node and receive one response.
  package var answer: Duration = .seconds(10)
  /// The time for a guest to shut down. systemd gives each unit 90 s, and emulated guests are slow.
  package static let powerOff = Duration.seconds(300)

  package init() {}
}
