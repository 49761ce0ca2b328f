package import ForgeGenconf
package import ForgeModel

/// The desired cluster with all its inputs loaded: the cluster file, the SSH keys, and the files
/// that a run uploads.
package struct WantedCluster: Hashable, Sendable {
  package var spec: ClusterSpec
  package var keys: ClusterKeys
  package var image: LocalArtifact
  /// The installer is `dcos_generate_config.sh`.
  package var installer: LocalArtifact
  /// This is the archive of the nginx image that serves the installation, or nil if the bootstrap
  /// node pulls the image.
  package var nginxArchive: LocalArtifact?
  package var genconf: GenconfFiles
  /// These are the contents of the operator's certificates and scripts, keyed by path.
  package var siteFiles: [String: String] = [:]
  /// This is false for the built-in default cluster, which has no cluster file.
  package var isFromFile = false
  /// This describes the machine running dcosforge, and is nil if that machine does not need to be
  /// checked.
  package var workstation: Workstation?
  /// These input files are missing, so the corresponding properties contain only placeholders.
  package var missing: [InputFile: MissingFile] = [:]
  /// These are the problems with the kernel and initrd files on the workstation.
  package var bootFileErrors: [ForgeError] = []
  /// If the installer file is missing, this is what the bootstrap node recorded about the installer
  /// that it last ran.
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

  /// Creates a value without input files, for runs that neither create VMs nor generate DC/OS.
  package init(spec: ClusterSpec, keys: ClusterKeys = ClusterKeys(userPublicLine: "", hosts: [:])) {
    self.init(
      spec: spec, keys: keys, image: .placeholder, installer: .placeholder,
      genconf: GenconfFiles(config: [], parameters: [], ipDetect: ""))
  }

  /// This is the URL from which the nodes download DC/OS. For an imported cluster, it includes any
  /// password that `import` left in `genconf/`.
  package var bootstrapURL: String {
    guard spec.bootstrap == nil, let url = spec.imported?.bootstrapURL else {
      return spec.bootstrapURL
    }
    let own = genconf.parameters.first { $0.name == "bootstrap_url" }?.value ?? url
    return ArtifactSource(own).place == url ? own : url
  }
}

/// A file or byte buffer on the workstation, with its checksum.
package struct LocalArtifact: Hashable, Sendable {
  package var content: ByteSource
  package var sum: SHA256Sum
  /// This is a disk image's virtual size, and is nil for any other file.
  package var virtualSize: ByteCount?
  /// This is the DC/OS version of an installer that was rebuilt from a node's packages, and is nil
  /// for any other file.
  package var recoveredVersion: DCOSVersion?
  /// This is the DC/OS version of an installer that was built from the commit of a published
  /// release.
  package var publishedVersion: DCOSVersion?
  package var isEnterprise = false
  /// Whether the disk image has no code for a BIOS to run.
  package var bootsOnlyFromUEFI = false
  /// These are the image tags in a Docker archive, or nil if they are unknown.
  package var tags: [String]?
  /// This error is set if the input file is damaged. It is stored rather than thrown, because a
  /// cluster may already be running from that file.
  package var damage: ForgeError?

  package var isRecovered: Bool { recoveredVersion != nil }

  package init(content: ByteSource, sum: SHA256Sum) {
    self.content = content
    self.sum = sum
  }

  /// This placeholder stands in for a file that no step of the run uploads.
  package static let placeholder = LocalArtifact(bytes: [])

  package init(bytes: [UInt8]) {
    self.init(content: .bytes(bytes), sum: SHA256Sum(hashing: bytes))
  }
}

/// The files that go into `genconf/` on the bootstrap node.
package struct GenconfFiles: Hashable, Sendable {
  /// The DC/OS configuration is uploaded as `config.yaml`, which is the only name that DC/OS reads.
  package let config: [UInt8]
  package let parameters: [WrittenParameter]
  /// This is the content of `ip-detect`, or empty if there is no such file.
  package var ipDetect: String
  /// This is the script that DC/OS installs on the nodes to print their address, if it differs from
  /// `genconf/ip-detect`. It is nil otherwise.
  package var installedDetect: String?
  /// These are the files in `genconf/` other than `config.yaml` and `ip-detect`, keyed by paths
  /// such as `ip-detect-public` or `check_bins/x`.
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

  /// Creates the files as they would be read from `genconf/` after `import` has written them.
  package init(_ recovered: RecoveredGenconf) {
    var others = recovered.scripts
    let ipDetect = others.removeValue(forKey: "ip-detect") ?? []
    self.init(
      config: recovered.config, parameters: WrittenParameter.all(in: recovered.config),
      ipDetect: String(decoding: ipDetect, as: UTF8.self), others: others)
  }
}

extension GenconfFiles {
  /// Creates a set of files, parsing the parameters from `config`.
  package init(config: [UInt8], ipDetect: String, others: [String: [UInt8]] = [:]) {
    self.init(
      config: config, parameters: WrittenParameter.all(in: config), ipDetect: ipDetect,
      others: others)
  }

  /// Returns a copy with a different DC/OS configuration.
  package func with(config: [UInt8]) -> GenconfFiles {
    var files = GenconfFiles(config: config, ipDetect: ipDetect, others: others)
    files.installedDetect = installedDetect
    return files
  }
}
