import ForgeDCOS
import ForgeModel
import SystemPackage

/// The cluster file as it is written: defaults filled in, node sets not yet expanded.
package struct ClusterFile: Hashable, Sendable {
  /// The version of the format that this reads.
  static let supportedVersion = 1

  /// The name of the file that is looked for, and that `init` writes.
  static let usualName = "dcosforge.yaml"

  var version = supportedVersion
  var cluster = "dcos_gsi"
  var id: String?
  var imported = Imported()
  var hypervisor = HypervisorSpec()
  var hypervisors: [HypervisorSpec] = []
  var network = Network()
  var image = ImageSpec(source: ArtifactSource("images/node.qcow2"))
  var dcos = DCOS()
  var ssh = SSHSpec()
  var packages = PackageSpec()
  var proxy = Proxy()
  var site = SiteSpec()
  var time = TimeSpec()
  var limits = LimitSpec()
  var parallel = ParallelSpec()
  var ignoredChecks: [String] = []
  var sizes = Sizes()
  var nodes = Nodes.defaults
}

extension ClusterFile {
  /// The network section, whose gateway follows from the range when it is not given.
  struct Network: Hashable, Sendable {
    var name = "dcosforge"
    var mode = NetworkSpec.Mode.nat
    var cidr = IPv4Network.default
    var gateway: IPv4Address?
    var resolvers: [IPv4Address] = []
    var domain: String?

    /// The gateway given, or the first address of the range.
    var effectiveGateway: IPv4Address { gateway ?? cidr.address.advanced(by: 1) ?? cidr.address }
  }

  /// The imported section.
  struct Imported: Hashable, Sendable {
    /// Nil for a cluster that is not imported.
    var clusterID: String?
    var variant: ImportedSpec.Variant?
    var bootstrapURL: String?
    var login = OperatorLogin()
  }

  /// The proxy section.
  struct Proxy: Hashable, Sendable {
    var url: String?
    var exceptions: [String] = []
  }

  /// The dcos section.
  struct DCOS: Hashable, Sendable {
    var version = DCOSVersion.default
    var installer = ArtifactSource("dcos_generate_config.sh")
    var genconf = "genconf"
    var port = 8080
    var region: String?
    var stagesPackages = true
    var nginx = Nginx()
  }

  /// The container that serves the installation.
  struct Nginx: Hashable, Sendable {
    var image = "nginx:1.25"
    var archive: String?
    var archiveSHA256: SHA256Sum?
  }

  /// The parts of a size that a role or node sets itself.
  struct SizeOverride: Hashable, Sendable {
    var memory: ByteCount?
    var vcpus: Int?
    var disk: ByteCount?
    var dataDisks: [DataDisk]?

    /// The size with these parts replaced.
    func applied(to size: MachineSize) -> MachineSize {
      var applied = MachineSize(
        memory: memory ?? size.memory, vcpus: vcpus ?? size.vcpus, disk: disk ?? size.disk)
      applied.dataDisks = dataDisks ?? size.dataDisks
      return applied
    }

    /// The override that sets every part.
    init(_ size: MachineSize) {
      memory = size.memory
      vcpus = size.vcpus
      disk = size.disk
      dataDisks = size.dataDisks.isEmpty ? nil : size.dataDisks
    }
    /// The override that sets nothing.
    init() {}
  }

  /// The sizes section.
  struct Sizes: Hashable, Sendable {
    var standard = MachineSize.standard
    var bootstrap = SizeOverride()
    var master = SizeOverride()
    var agent = SizeOverride()
    var publicAgent = SizeOverride()

    /// The size of a role's machines.
    func size(of role: NodeRole) -> MachineSize {
      let override =
        switch role {
        case .bootstrap: bootstrap
        case .master: master
        case .agent: agent
        case .publicAgent: publicAgent
        }
      return override.applied(to: standard)
    }
  }

  /// What is known of a machine that exists already.
  struct Existing: Hashable, Sendable {
    /// The line of its `.pub` file; nil where dcosforge makes the machine.
    var hostKey: String?
    var host: String?
    var user: String?
    var port: Int?
  }

  /// One entry of the list of nodes.
  struct Nodes: Hashable, Sendable {
    var names: NodeSet?
    var role = NodeRole.agent
    var addresses: [IPv4Address] = []
    var mac: MACAddress?
    var size = SizeOverride()
    var attributes: [String] = []
    var hypervisor: String?
    var existing = Existing()

    /// The seven nodes of the built-in cluster.
    static let defaults: [Nodes] = [
      group("lxcm02", .bootstrap, 0x0A01_0108),
      group("lxzk0[1-3]", .master, 0x0A01_0131),
      group("lxb00[1-3]", .agent, 0x0A01_010D),
    ]

    private static func group(_ names: String, _ role: NodeRole, _ first: UInt32) -> Nodes {
      var nodes = Nodes()
      nodes.names = try? NodeSet(names)
      nodes.role = role
      nodes.addresses = [IPv4Address(rawValue: first)]
      return nodes
    }
  }

  /// The file with every local path made absolute from a folder.
  func resolvingPaths(from directory: String, locate: (String) -> String) -> ClusterFile {
    func absolute(_ location: String) -> String {
      guard !location.contains("://") else { return location }
      return locate(FilePath(directory).pushing(FilePath(location)).string)
    }
    var file = self
    file.image.source.location = absolute(image.source.location)
    // A source of the operator's choice is never replaced by a download.
    if let published = image.name?.source,
      file.image.source.location == absolute(ClusterFile().image.source.location)
    {
      file.image.source.fallbackURL = published.location
      file.image.source.fallbackSHA256 = published.sha256
    }
    file.dcos.installer.location = absolute(dcos.installer.location)
    file.dcos.genconf = absolute(dcos.genconf)
    file.imported.login.identityFile = imported.login.identityFile.map(absolute)
    file.imported.login.configFile = imported.login.configFile.map(absolute)
    file.dcos.nginx.archive = dcos.nginx.archive.map(absolute)
    file.site.certificates = site.certificates.map(absolute)
    for (index, script) in site.scripts.enumerated() {
      file.site.scripts[index].file = absolute(script.file)
    }
    return file
  }

  /// The file with the defaults that depend on which keys are `given`.
  func deriving(given: (String) -> Bool) -> ClusterFile {
    var file = self
    // The last of the newest series that DC/OS lists; Docker's repository for el8 has no older one.
    if packages.el8DockerVersion == nil, !given("packages.docker.version"),
      packages.repositories.isEmpty, !dcos.version.misreadsDockerVersion
    {
      file.packages.el8DockerVersion = "19.03.15"
    }
    return file
  }

  /// The file with every value that follows from another one written out.
  var filledIn: ClusterFile {
    var file = self
    file.network.gateway = network.effectiveGateway
    file.sizes.bootstrap = SizeOverride(sizes.size(of: .bootstrap))
    file.sizes.master = SizeOverride(sizes.size(of: .master))
    file.sizes.agent = SizeOverride(sizes.size(of: .agent))
    file.sizes.publicAgent = SizeOverride(sizes.size(of: .publicAgent))
    return file
  }
}

extension IPv4Network {
  /// The network of the built-in cluster, 10.1.1.0/24.
  static let `default`: IPv4Network = {
    guard let network = IPv4Network("10.1.1.0/24") else { preconditionFailure("a constant") }
    return network
  }()
}
