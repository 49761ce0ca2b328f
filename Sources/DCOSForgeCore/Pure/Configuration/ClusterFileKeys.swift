import ForgeDCOS
import ForgeModel
import ForgeSupport

extension ClusterFile {
  /// All keys of the cluster file, in the order in which they are printed.
  static let keys: [Key<ClusterFile>] = [
    .value(
      "version", \.version, .integer(1...999), "Version of the cluster file format", required: true,
      example: .integer(supportedVersion)),
    .value("cluster", \.cluster, .clusterName, "Cluster name, used for libvirt objects and state"),
    .optional(
      "id", \.id, .clusterID, "Tells this cluster from others of the same name; init writes it",
      example: "3f2c9a1e-5b7d-4c08-9e61-a4d2b8f07c35"),
    .section(
      "imported", \.imported, importedKeys,
      "A cluster that dcosforge did not install; import writes this section"),
    .section("hypervisor", \.hypervisor, hypervisorKeys, "The libvirt host that runs the VMs"),
    .sections(
      "hypervisors", \.hypervisors, of: HypervisorSpec(), hypervisorsKeys,
      "Multiple libvirt hosts, instead of hypervisor; VMs are spread across them", minor: true,
      example: .array([
        .object(["name": "hv1", "uri": "qemu+ssh://root@hv1/system"]),
        .object(["name": "hv2", "uri": "qemu+ssh://root@hv2/system"]),
      ])),
    .section("network", \.network, networkKeys, "The cluster network"),
    .section("image", \.image, imageKeys, "The base disk image for all VMs"),
    .section("dcos", \.dcos, dcosKeys, "The DC/OS version, installer and configuration"),
    .section("ssh", \.ssh, sshKeys, "SSH access to the nodes"),
    .section("packages", \.packages, packageKeys, "Packages installed before DC/OS"),
    .section("proxy", \.proxy, proxyKeys, "An HTTP proxy for yum, Docker, DC/OS and scripts"),
    .list(
      "ca_certificates", \.site.certificates, .path,
      "Additional CA certificates (PEM files) for nodes to trust",
      example: .array(["ca.pem"])),
    .sections(
      "scripts", \.site.scripts, of: ScriptSpec(file: "", phase: .afterInstall), scriptKeys,
      "Custom scripts, run as root once per node and again if their content changes", minor: true,
      example: .array([
        .object(["file": "monitor.sh", "when": "after_install", "roles": .array(["agent"])])
      ])),
    .section("time", \.time, timeKeys, "Time synchronization"),
    .section("limits", \.limits, limitKeys, "Timeouts"),
    .section("parallel", \.parallel, parallelKeys, "Concurrency limits"),
    .section("health", \.self, healthKeys, "Health checks"),
    .section("sizes", \.sizes, sizesKeys, "VM sizes, overridable per role and per node"),
    .sections("nodes", \.nodes, of: Nodes(), nodeKeys, "The cluster's nodes"),
  ]

  static let description = keys.map { $0.describe(ClusterFile()) }

  /// Returns the sections under `path`, such as `nodes[]`, that accept a key called `name`.
  static func sections(with name: String, below path: String) -> [String] {
    func search(_ keys: [KeyDescription], prefix: String) -> [String] {
      keys.flatMap { key in
        let section = prefix + key.name + (key.isList ? "[]" : "")
        return (key.children.contains { $0.name == name } ? [section] : [])
          + search(key.children, prefix: section + ".")
      }
    }
    let prefix = path.isEmpty ? "" : path.filter { !$0.isNumber } + "."
    return search(description, prefix: "").filter { $0.hasPrefix(prefix) }
  }

  private static let importedKeys: [Key<Imported>] = [
    .optional(
      "cluster_id", \.clusterID, .clusterID, "The ID that DC/OS gave the cluster", required: true,
      example: "7231c375-2f80-4727-a516-4737d7c253af"),
    .optional("variant", \.variant, .choice, "DC/OS edition; defaults to open", example: "open"),
    .optional(
      "bootstrap_url", \.bootstrapURL, .httpURL,
      "Where new agents download DC/OS, unless nodes has a bootstrap node",
      example: "http://10.1.1.8:8080"),
    .section("ssh", \.login, loginKeys, "Options for your own ssh; they override your ssh_config"),
  ]

  private static let loginKeys: [Key<OperatorLogin>] = [
    .optional(
      "user", \.user, .login, "root, or a user with passwordless sudo", example: "centos"),
    .optional("port", \.port, .integer(1...65535), "SSH port", example: .integer(22)),
    .optional(
      "identity_file", \.identityFile, .path, "Private key, as for ssh -i", example: "keys/dcos"),
    .optional(
      "jump_host", \.jumpHost, .sshDestination, "Jump host, as for ssh -J",
      example: "admin@bastion"),
    .optional(
      "config_file", \.configFile, .path, "ssh_config, as for ssh -F", example: "ssh_config"),
  ]

  private static let hypervisorKeys: [Key<HypervisorSpec>] = [
    .value("uri", \.uri, .libvirtURI, "libvirt connection URI"),
    .value(
      "accelerator", \.accelerator, .choice, "auto uses KVM if it works on the host", minor: true),
    .optional(
      "pool_path", \.poolPath, .hostPath, "Storage pool directory on the hypervisor host",
      example: "/var/lib/libvirt/dcosforge/dcos_gsi"),
    .optional(
      "autostart", \.autostart, .boolean, "Start the VMs when the host boots",
      example: .boolean(true)),
    .value(
      "allow_overcommit", \.allowsOvercommit, .boolean,
      "Allow VMs to exceed the host's free memory",
      minor: true),
    .value(
      "trusted_network", \.trustsNetwork, .boolean, "Allow unencrypted qemu+tcp to a remote host",
      minor: true),
  ]

  private static let hypervisorsKeys: [Key<HypervisorSpec>] =
    [
      .required(
        "name", \.name, .hypervisorName, "Name used under nodes and in plans", example: "hv1")
    ] + hypervisorKeys + [
      .optional(
        "bridge", \.bridge, .networkName, "Bridge on this hypervisor; defaults to network.name",
        example: "br0"),
      .optional(
        "capacity", \.capacity, .memory, "Maximum memory the cluster may use on this hypervisor",
        example: "96GiB"),
      .value(
        "weight", \.weight, .integer(1...100),
        "Relative share of VMs, in proportion to its memory",
        minor: true),
      .value("closed", \.isClosed, .boolean, "Create no new VMs on this hypervisor", minor: true),
    ]

  private static let networkKeys: [Key<Network>] = [
    .value(
      "name", \.name, .networkName, "Name of the libvirt network or host bridge",
      minor: true),
    .value("mode", \.mode, .choice, "nat, isolated, or bridge to use a host bridge"),
    .value("cidr", \.cidr, .network, "Subnet in CIDR notation"),
    .optional(
      "gateway", \.gateway, .address, "Gateway; defaults to the subnet's first address",
      example: "10.1.1.1"),
    .list(
      "resolvers", \.resolvers, .address, "DNS servers before DC/OS runs; defaults to the gateway",
      example: .array(["1.1.1.1", "8.8.8.8"])),
    .optional(
      "domain", \.domain, .domainName, "DNS domain of the nodes; defaults to CLUSTER.internal",
      example: "dc1.example.com"),
    .optionalSections(
      "allow", \.allowed, of: AllowedSource(nil), allowKeys,
      "Addresses that may reach the nodes, which refuse all others", shorthand: "from",
      example: .array([
        .object([
          "from": "192.0.2.0/24", "roles": .array(["master"]), "ports": .array([.integer(443)]),
        ])
      ])),
  ]

  private static let allowKeys: [Key<AllowedSource>] = [
    .optional(
      "from", \.source, .addressRange, "Address or range; it may also stand alone as the entry",
      required: true, example: "192.0.2.0/24"),
    .list(
      "roles", \.roles, .role, "Roles that accept it; defaults to all", orOne: true, narrows: true,
      example: .array(["master"])),
    .list(
      "ports", \.ports, .ports, "TCP and UDP ports; defaults to all", orOne: true, narrows: true,
      example: .array([.integer(443), "8000-8100"])),
  ]

  private static let imageKeys: [Key<ImageSpec>] = [
    .optional(
      "name", \.name, .choice, "centos-7 or rocky-8; downloaded unless you supply one",
      example: "centos-7"),
    .value("source", \.source.location, .pathOrURL, "qcow2 image with cloud-init, path or URL"),
    .optional(
      "sha256", \.source.sha256, .sha256, "Checksum of the image", example: .exampleChecksum),
    .optional(
      "kernel", \.kernel, .hostPath, "Kernel for direct boot, path on the hypervisor host",
      example: "/var/lib/dcosforge/vmlinuz"),
    .optional(
      "initrd", \.initrd, .hostPath, "Initial RAM disk, path on the hypervisor host",
      example: "/var/lib/dcosforge/initrd.img"),
    .optional(
      "kernel_arguments", \.kernelArguments, .line, "Kernel command line",
      example: "root=/dev/vda1 console=ttyS0"),
  ]

  private static let dcosKeys: [Key<DCOS>] = [
    .value("version", \.version, .release, "DC/OS version"),
    .section("installer", \.installer, installerKeys, "dcos_generate_config.sh for this version"),
    .value("genconf", \.genconf, .path, "Directory with cluster.yaml and ip-detect"),
    .value(
      "port", \.port, .integer(1...65535),
      "Port on which the bootstrap node serves DC/OS",
      minor: true),
    .optional(
      "region", \.region, .hypervisorName, "Mesos region; each node's zone is then its host",
      example: "dc1"),
    .value(
      "stage_packages", \.stagesPackages, .boolean,
      "Unpack the packages on each node ahead of dcos_install.sh", minor: true),
    .section("nginx", \.nginx, nginxKeys, "The container that serves the installation files"),
  ]

  private static let installerKeys: [Key<ArtifactSource>] = [
    .value("source", \.location, .pathOrURL, "Path or URL"),
    .optional(
      "url", \.fallbackURL, .httpURL, "Download URL, used if the source file does not exist",
      example: .string(PublishedInstaller.url(of: .default))),
    .optional("sha256", \.sha256, .sha256, "Checksum of the installer", example: .exampleChecksum),
  ]

  private static let nginxKeys: [Key<Nginx>] = [
    .value("image", \.image, .containerImage, "Docker image", minor: true),
    .optional(
      "archive", \.archive, .pathOrURL, "docker save archive of the image, for offline installs",
      example: "images/nginx.tar"),
    .optional(
      "archive_sha256", \.archiveSHA256, .sha256, "Checksum of the archive",
      example: .exampleChecksum),
  ]

  private static let sshKeys: [Key<SSHSpec>] = [
    .value(
      "user", \.user, .account, "root, or a user with passwordless sudo", minor: true),
    .value("port", \.port, .integer(1...65535), "SSH port", minor: true),
    .list(
      "authorized_keys", \.authorizedKeys, .authorizedKey,
      "Additional public keys allowed to log in to the VMs",
      example: .array([
        .string(
          "ssh-ed25519 "
            + "AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA you@host"
        )
      ])),
  ]

  private static let packageKeys: [Key<PackageSpec>] = [
    .sections(
      "repositories", \.repositories, of: PackageSpec.Repository(id: "", baseURL: ""),
      repositoryKeys, "yum repositories to configure; if empty, Docker's repository is added",
      minor: true,
      example: .array([
        .object(["id": "site", "baseurl": "http://mirror/el7/", "gpgkey": "https://mirror/KEY"])
      ])),
    .value(
      "replace", \.replacesRepositories, .boolean, "Disable the image's own repositories",
      minor: true),
    .section("docker", \.self, dockerKeys, "The pinned Docker package"),
  ]

  private static let repositoryKeys: [Key<PackageSpec.Repository>] = [
    .required(
      "id", \.id, .repositoryID, "Repository id, also used as the file name", example: "base"),
    .required(
      "baseurl", \.baseURL, .repositoryURL, "Repository URL",
      example: "https://archive.kernel.org/centos-vault/7.9.2009/os/x86_64/"),
    .value("gpgcheck", \.checksSignatures, .boolean, "Check package signatures"),
    .optional(
      "gpgkey", \.key, .repositoryURL, "URL of the signing key",
      example: "file:///etc/pki/rpm-gpg/RPM-GPG-KEY-CentOS-7"),
  ]

  private static let dockerKeys: [Key<PackageSpec>] = [
    .value("package", \.dockerPackage, .packageName, "Package name", minor: true),
    .value("version", \.dockerVersion, .packageVersion, "Package version", minor: true),
    .optional(
      "el8_version", \.el8DockerVersion, .packageVersion,
      "Version on el8; defaults to version if set, else a compatible one", example: "19.03.15"),
  ]

  private static let proxyKeys: [Key<Proxy>] = [
    .optional("url", \.url, .proxyURL, "Proxy URL", example: "http://proxy.example.com:3128"),
    .list(
      "no_proxy", \.exceptions, .proxyException,
      "Hosts that bypass the proxy; the cluster always does",
      example: .array([".example.com"])),
  ]

  private static let scriptKeys: [Key<ScriptSpec>] = [
    .required("file", \.file, .path, "Path of the script", example: "monitor.sh"),
    .required("when", \.phase, .choice, "Phase in which the script runs", example: "after_install"),
    .list(
      "roles", \.roles, .role, "Roles that run the script; defaults to all", orOne: true,
      example: .array(["agent"])),
  ]

  private static let timeKeys: [Key<TimeSpec>] = [
    .list(
      "servers", \.servers, .timeServer, "NTP servers or bootstrap; empty keeps the image's own",
      example: .array(["bootstrap"]))
  ]

  private static let limitKeys: [Key<LimitSpec>] = [
    limit("boot", \.boot, "From power-on until SSH works and cloud-init is done"),
    limit("time_sync", \.timeSync, "Until a node's clock is synchronized"),
    limit("prerequisites", \.prerequisites, "Packages, Docker and settings of a node"),
    limit("scripts", \.scripts, "Custom scripts of one phase on a node"),
    limit("transfer", \.transfer, "Upload of one file"),
    limit("generate", \.generate, "dcos_generate_config.sh"),
    limit("preflight", \.preflight, "DC/OS's own preflight on a node"),
    limit("install", \.install, "dcos_install.sh on a node"),
    limit("quorum", \.quorum, "From master install to a verified ZooKeeper quorum"),
    limit("join", \.join, "From agent install to registration with the leader"),
    limit("health", \.health, "Until every component is healthy"),
    limit(
      "answer", \.answer,
      "Per node in status, wait and diagnose; plan and up wait at least this long"),
  ]

  private static func limit(
    _ name: String, _ target: any WritableKeyPath<LimitSpec, Duration> & Sendable, _ summary: String
  ) -> Key<LimitSpec> {
    .value(name, target, .duration, summary, minor: true)
  }

  private static let parallelKeys: [Key<ParallelSpec>] = [
    .value(
      "steps", \.steps, .integer(1...1000),
      "Steps of any kind; if unset, grows to three times installs", minor: true),
    .value("machines", \.machines, .integer(1...1000), "VMs being created or started", minor: true),
    .value("transfers", \.transfers, .integer(1...1000), "Large uploads", minor: true),
    .value(
      "installs", \.installs, .integer(1...1000),
      "Nodes installing DC/OS; if unset, grows to half the host CPU count", minor: true),
    .value(
      "upgrade_percent", \.upgradePercent, .integer(1...100),
      "Percentage of agents per upgrade batch",
      minor: true),
    .optional(
      "preparations", \.preparations, .integer(1...1000),
      "Nodes booting, installing packages or generating; under emulation, defaults to "
        + "host CPU count",
      example: .integer(2)),
  ]

  private static let healthKeys: [Key<ClusterFile>] = [
    .list(
      "ignore", \.ignoredChecks, .healthCheck,
      "Checks that status shows but ignores; the quorum cannot be ignored",
      example: .array(["jobs"]))
  ]

  private static let sizesKeys: [Key<Sizes>] = [
    .section("default", \.standard, sizeKeys, "Default for all roles"),
    .section("bootstrap", \.bootstrap, overrideKeys, "The bootstrap node"),
    .section("master", \.master, overrideKeys, "Masters"),
    .section("agent", \.agent, overrideKeys, "Agents"),
    .section("public_agent", \.publicAgent, overrideKeys, "Public agents"),
  ]

  private static let sizeKeys: [Key<MachineSize>] = [
    .value("memory", \.memory, .memory, "Memory; masters and agents should have 8 GiB"),
    .value("vcpus", \.vcpus, .integer(1...512), "Virtual CPUs; one is too few for DC/OS"),
    .value("disk", \.disk, .disk, "Virtual size of the system disk"),
  ]

  private static let overrideKeys: [Key<SizeOverride>] = [
    .optional("memory", \.memory, .memory, "Memory", example: "16GiB"),
    .optional("vcpus", \.vcpus, .integer(1...512), "Virtual CPUs", example: .integer(4)),
    .optional("disk", \.disk, .disk, "System disk", example: "120GiB"),
    dataDisks(\.dataDisks, "Additional disks"),
  ]

  private static func dataDisks<Root>(
    _ target: any WritableKeyPath<Root, [DataDisk]?> & Sendable, _ summary: String
  ) -> Key<Root> {
    .optionalSections(
      "data_disks", target, of: DataDisk(mount: "", size: .gibibytes(1)), dataDiskKeys, summary,
      example: .array([.object(["mount": "/var/lib/docker", "size": "100GiB"])]))
  }

  private static let dataDiskKeys: [Key<DataDisk>] = [
    .required("mount", \.mount, .mountPoint, "Mount point", example: "/dcos/volume0"),
    .required("size", \.size, .disk, "Virtual size", example: "100GiB"),
    .value("filesystem", \.fileSystem, .choice, "File system of a new disk"),
    .optional(
      "pool", \.pool, .networkName, "An existing libvirt directory pool; defaults to the cluster's",
      example: "ssd"),
  ]

  private static let nodeKeys: [Key<Nodes>] = [
    .optional(
      "names", \.names, .nodeSet, "Host name, or a set of them", required: true,
      example: "lxzk0[1-3]"),
    .required("role", \.role, .role, "Role of the nodes", example: "master"),
    .list(
      "address", \.addresses, .address,
      "IP address of the first node (the rest are consecutive), or one per node", orOne: true,
      required: true, example: "10.1.1.49"),
    .optional(
      "mac", \.mac, .mac,
      "MAC address, for a single node; by default derived from the IP address",
      example: "52:54:00:0a:01:31"),
    .optional("memory", \.size.memory, .memory, "Memory", example: "16GiB"),
    .optional("vcpus", \.size.vcpus, .integer(1...512), "Virtual CPUs", example: .integer(4)),
    .optional("disk", \.size.disk, .disk, "System disk", example: "120GiB"),
    dataDisks(\.size.dataDisks, "Additional disks, instead of those of the role"),
    .list(
      "attributes", \.attributes, .mesosAttribute,
      "Mesos attributes of agents, for placement constraints",
      example: .array(["rack:r1"])),
    .optional(
      "hypervisor", \.hypervisor, .hypervisorName, "Pin the nodes to this entry of hypervisors",
      example: "hv1"),
    .section(
      "existing", \.existing, existingKeys,
      "An existing machine: dcosforge installs DC/OS on it but never creates or deletes it"),
  ]

  private static let existingKeys: [Key<Existing>] = [
    .optional(
      "host_key", \.hostKey, .hostKey,
      "Contents of the machine's /etc/ssh/ssh_host_ed25519_key.pub; required unless imported",
      example: .string(HostKey.line(of: Array(repeating: 1, count: 32)))),
    .optional(
      "host", \.host, .sshDestination,
      "In an imported cluster, the name or alias that ssh uses; defaults to address",
      example: "master1.example.com"),
    .optional("user", \.user, .login, "SSH user; defaults to ssh.user", example: "centos"),
    .optional(
      "port", \.port, .integer(1...65535), "SSH port; defaults to ssh.port",
      example: .integer(2222)),
  ]
}

extension JSONValue {
  fileprivate static let exampleChecksum = JSONValue.string(String(repeating: "0", count: 64))
}
