import ForgeDCOS
import ForgeModel
import SystemPackage

/// The decoded cluster file, with defaults filled in but node sets not yet expanded.
package struct ClusterFile: Hashable, Sendable {
  static let supportedVersion = 1

  static let defaultName = "dcosforge.yaml"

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
  struct Network: Hashable, Sendable {
    var name = "dcosforge"
    var mode = NetworkSpec.Mode.nat
    var cidr = IPv4Network.default
    var gateway: IPv4Address?
    var resolvers: [IPv4Address] = []
    var domain: String?
    var allowed: [AllowedSource]?

    var effectiveGateway: IPv4Address { gateway ?? cidr.address.advanced(by: 1) ?? cidr.address }
  }

  struct Imported: Hashable, Sendable {
    /// DC/OS's own ID for the cluster, or nil if the cluster is not imported.
    var clusterID: String?
    var variant: ImportedSpec.Variant?
    var bootstrapURL: String?
    var login = OperatorLogin()
  }

  struct Proxy: Hashable, Sendable {
    var url: String?
    var exceptions: [String] = []
  }

  struct DCOS: Hashable, Sendable {
    var version = DCOSVersion.default
    var installer = ArtifactSource("dcos_generate_config.sh")
    var genconf = "genconf"
    var port = 8080
    var region: String?
    var stagesPackages = true
    var nginx = Nginx()
  }

  /// The container that serves the DC/OS installation files.
  struct Nginx: Hashable, Sendable {
    var image = "nginx:1.25"
    var archive: String?
    var archiveSHA256: SHA256Sum?
  }

  /// The size settings that a role or a node overrides. A nil value is inherited.
  struct SizeOverride: Hashable, Sendable {
    var memory: ByteCount?
    var vcpus: Int?
    var disk: ByteCount?
    var dataDisks: [DataDisk]?

    func applied(to size: MachineSize) -> MachineSize {
      var applied = MachineSize(
        memory: memory ?? size.memory, vcpus: vcpus ?? size.vcpus, disk: disk ?? size.disk)
      applied.dataDisks = dataDisks ?? size.dataDisks
      return applied
    }

    init(_ size: MachineSize) {
      memory = size.memory
      vcpus = size.vcpus
      disk = size.disk
      dataDisks = size.dataDisks.isEmpty ? nil : size.dataDisks
    }
    init() {}
  }

  struct Sizes: Hashable, Sendable {
    var standard = MachineSize.standard
    var bootstrap = SizeOverride()
    var master = SizeOverride()
    var agent = SizeOverride()
    var publicAgent = SizeOverride()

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

  /// The login to a machine that dcosforge does not create.
  struct Existing: Hashable, Sendable {
    /// The line from the host key's `.pub` file, or nil if dcosforge creates the node's VM.
    var hostKey: String?
    var host: String?
    var user: String?
    var port: Int?
  }

  /// One entry under `nodes`, which may describe several nodes.
  struct Nodes: Hashable, Sendable {
    var names: NodeSet?
    var role = NodeRole.agent
    var addresses: [IPv4Address] = []
    var mac: MACAddress?
    var size = SizeOverride()
    var attributes: [String] = []
    var hypervisor: String?
    var existing = Existing()

    /// The built-in cluster, for a file without `nodes`.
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

  func resolvingPaths(from directory: String, locate: (String) -> String) -> ClusterFile {
    func absolute(_ location: String) -> String {
      guard !location.contains("://") else { return location }
      return locate(FilePath(directory).pushing(FilePath(location)).string)
    }
    var file = self
    file.image.source.location = absolute(image.source.location)
    // If the image file is missing, the published image is downloaded instead, but only for the
    // default path. A source that the operator chose is never replaced.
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

  /// Returns the file with the defaults that depend on other settings. `given` reports whether the
  /// operator set a key path, such as `packages.docker.version`.
  func deriving(given: (String) -> Bool) -> ClusterFile {
    var file = self
    // 19.03.15 is the last release of the newest Docker series that DC/OS supports. Docker's
    // repository for el8 has no older series.
    if packages.el8DockerVersion == nil, !given("packages.docker.version"),
      packages.repositories.isEmpty, !dcos.version.misreadsDockerVersion
    {
      file.packages.el8DockerVersion = "19.03.15"
    }
    return file
  }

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
  static let `default`: IPv4Network = {
    guard let network = IPv4Network("10.1.1.0/24") else { preconditionFailure("a constant") }
    return network
  }()
}
