package import ForgeGenconf
package import ForgeModel

/// What the files say, as values: the cluster file, the keys, and the contents that a run sends.
package struct WantedCluster: Hashable, Sendable {
  /// The checked cluster file.
  package var spec: ClusterSpec
  /// The keys of the cluster and its nodes.
  package var keys: ClusterKeys
  /// The disk image that nodes start from.
  package var image: LocalArtifact
  /// `dcos_generate_config.sh`.
  package var installer: LocalArtifact
  /// The archive of the image that serves the installation; nil when the bootstrap node pulls it.
  package var nginxArchive: LocalArtifact?
  /// The files that go into `genconf/` on the bootstrap node.
  package var genconf: GenconfFiles
  /// The texts of the site's certificates and scripts, by path.
  package var siteFiles: [String: String] = [:]
  /// Whether the cluster is that of a file, and not the built-in one.
  package var isFromFile = false
  /// The machine that the run begins on; nil when nothing of it counts.
  package var workstation: Workstation?
  /// The files above that are only placeholders.
  package var missing: [InputFile: MissingFile] = [:]
  /// What is wrong with the kernel and initrd on this machine.
  package var bootFaults: [ForgeError] = []
  /// What the bootstrap node has recorded of a missing installer.
  var recordedInstaller: String?
  package var revocations = Revocations()

  package init(
    spec: ClusterSpec, keys: ClusterKeys, image: LocalArtifact, installer: LocalArtifact,
    nginxArchive: LocalArtifact? = nil, genconf: GenconfFiles
  ) {
    self.spec = spec
    self.keys = keys
    self.image = image
    self.installer = installer
    self.nginxArchive = nginxArchive
    self.genconf = genconf
  }

  /// For runs that neither create VMs nor generate DC/OS.
  package init(spec: ClusterSpec, keys: ClusterKeys = ClusterKeys(userPublicLine: "", hosts: [:])) {
    self.init(
      spec: spec, keys: keys, image: .unneeded, installer: .unneeded,
      genconf: GenconfFiles(config: [], parameters: [], ipDetect: ""))
  }

  /// ``ClusterSpec/bootstrapURL`` for nodes: with the password that `import` leaves in `genconf/`.
  package var bootstrapURL: String {
    guard spec.bootstrap == nil, let url = spec.imported?.bootstrapURL else {
      return spec.bootstrapURL
    }
    let own = genconf.parameters.first { $0.name == "bootstrap_url" }?.value ?? url
    return ArtifactSource(own).place == url ? own : url
  }
}

/// A content that is at hand on this machine, with its checksum.
package struct LocalArtifact: Hashable, Sendable {
  package var content: ByteSource
  package var sum: SHA256Sum
  /// The size of the disk that an image describes; nil for anything else.
  package var virtualSize: ByteCount?
  /// The version of an installer that was recovered from a node; nil for anything else.
  package var recoveredVersion: DCOSVersion?
  /// The version of an installer that was built from the commit of a release.
  package var publishedVersion: DCOSVersion?
  package var isEnterprise = false
  /// The images in a Docker archive; nil if they are unknown.
  package var tags: [String]?
  /// Not thrown when the file is read, because a cluster may already run on it.
  package var damage: ForgeError?

  package var isRecovered: Bool { recoveredVersion != nil }

  package init(content: ByteSource, sum: SHA256Sum) {
    self.content = content
    self.sum = sum
  }

  /// In the place of a file that no step of the run sends.
  package static let unneeded = LocalArtifact(bytes: [])

  /// Makes an artifact of bytes in memory.
  package init(bytes: [UInt8]) {
    self.init(content: .bytes(bytes), sum: SHA256Sum(hashing: bytes))
  }
}

/// The files that go into `genconf/` on the bootstrap node.
package struct GenconfFiles: Hashable, Sendable {
  /// The DC/OS configuration; uploaded under the only name DC/OS reads, `config.yaml`.
  package let config: [UInt8]
  package let parameters: [WrittenParameter]
  /// The file `ip-detect`; empty when there is none.
  package var ipDetect: String
  /// The script that DC/OS installs to print a node's address; nil for ``ipDetect`` as it is.
  package var installedDetect: String?
  /// Further files by their name in `genconf/`, such as `ip-detect-public` or `check_bins/x`.
  package var others: [String: [UInt8]]

  package init(
    config: [UInt8], parameters: [WrittenParameter], ipDetect: String,
    others: [String: [UInt8]] = [:]
  ) {
    self.config = config
    self.parameters = parameters
    self.ipDetect = ipDetect
    self.others = others
  }

  /// As they are read from `genconf/` once `import` has written them.
  package init(_ recovered: RecoveredGenconf) {
    var others = recovered.scripts
    let ipDetect = others.removeValue(forKey: "ip-detect") ?? []
    self.init(
      config: recovered.config, parameters: WrittenParameter.all(in: recovered.config),
      ipDetect: String(decoding: ipDetect, as: UTF8.self), others: others)
  }
}

extension GenconfFiles {
  /// Makes a set of files; the parameters are those of the configuration.
  package init(config: [UInt8], ipDetect: String, others: [String: [UInt8]] = [:]) {
    self.init(
      config: config, parameters: WrittenParameter.all(in: config), ipDetect: ipDetect,
      others: others)
  }

  /// The files with another configuration.
  package func with(config: [UInt8]) -> GenconfFiles {
    var files = GenconfFiles(config: config, ipDetect: ipDetect, others: others)
    files.installedDetect = installedDetect
    return files
  }
}
