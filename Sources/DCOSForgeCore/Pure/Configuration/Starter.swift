import Algorithms
import ForgeDCOS
package import ForgeModel
import ForgeSupport

/// The cluster file that `init` writes, with the most commonly changed settings.
package struct Starter: Sendable {
  private var file = ClusterFile()

  /// Creates the file from `init`'s options. `image` is a ``CloudImage`` name, a path or a URL.
  package init(
    masters: Int = 3, agents: Int = 3, memory: String? = nil, version: DCOSVersion? = nil,
    cidr: String? = nil, image: String? = nil
  ) throws(ForgeError) {
    guard ClusterRules.masterCounts.contains(masters) else {
      throw Self.invalid("--masters", "1, 3, 5, 7 or 9")
    }
    let most = ClusterRules.maximumNodes - masters - 1
    guard (0...most).contains(agents) else { throw Self.invalid("--agents", "from 0 to \(most)") }
    if let memory { file.sizes.standard.memory = try Self.read(memory, .memory, "--memory") }
    if let cidr { file.network.cidr = try Self.read(cidr, .network, "--cidr") }
    if let version { file.dcos.version = version }
    file.hypervisor.autostart = true
    file.dcos.installer.fallbackURL = PublishedInstaller.url(of: file.dcos.version)
    try choose(image ?? CloudImage.centOS7.rawValue)
    try place(masters: masters, agents: agents)
  }

  /// Creates the file for a small practice copy of a cluster, with different names. A nil
  /// `masters`, `agents` or `version` is derived from the original.
  package init(
    copying source: ClusterSpec, masters: Int?, agents: Int?, memory: String?,
    version: DCOSVersion?, cidr: String, image: String?
  ) throws(ForgeError) {
    let masters = masters ?? source.nodes(.master).count
    let agents = agents ?? min(3, source.nodes(.agent).count)
    let publicAgents = min(1, source.nodes(.publicAgent).count)
    // An out-of-range number of agents is passed on unchanged, so that the initializer below
    // rejects it.
    let all = (0...ClusterRules.maximumNodes).contains(agents) ? agents + publicAgents : agents
    try self.init(
      masters: masters, agents: all, memory: memory, version: version ?? source.dcos.version,
      cidr: cidr, image: image)
    // A cluster name has at most 63 characters, and the shortened name must differ from the
    // original's.
    let head = String(source.name.prefix(54))
    file.cluster = head + (head + "-practice" == source.name ? "-copy" : "-practice")
    file.network.name = file.cluster
    file.packages.dockerPackage = source.packages.dockerPackage
    file.packages.dockerVersion = source.packages.dockerVersion
    file.packages.el8DockerVersion = source.packages.el8DockerVersion
    // Node names must differ too, because a VM is named after its node and the original cluster may
    // use the same hypervisor.
    let short = String(head.prefix(12)).replacing("_", with: "-") + "-practice"
    let stem = short + "-"
    // Linux limits a hostname, which may include the domain, to 64 characters.
    if head.count > 12 { file.network.domain = short + ".internal" }
    file.nodes[0].names = try? NodeSet(stem + "boot")
    file.nodes[1].names = try? NodeSet(Self.names(stem + "m", masters, digits: 1))
    guard all > 0 else { return }
    let first = file.nodes.removeLast().addresses
    for (role, letter, count) in [(NodeRole.agent, "a", agents), (.publicAgent, "p", publicAgents)]
    {
      let sets = source.nodes(role).map(\.attributes).uniqued { Set($0) }
      for index in 0..<count {
        let offset = file.nodes.count - 2
        var node = ClusterFile.Nodes()
        node.names = try? NodeSet("\(stem)\(letter)\(index + 1)")
        node.role = role
        node.addresses = first.compactMap { $0.advanced(by: offset) }
        node.attributes = sets.isEmpty ? [] : sets[index % sets.count]
        file.nodes.append(node)
      }
    }
  }

  /// Renames the cluster and its network, because two clusters cannot share one network.
  package mutating func rename(_ name: String) throws(ForgeError) {
    file.cluster = try Self.read(name, .clusterName, "--name")
    guard name != ClusterFile().cluster else { return }
    file.network.name = String("dcosforge-\(name)".suffix(63).drop { $0 == "-" })
    // Linux limits a hostname, which may include the domain, to 64 characters.
    if name.count > 32 { file.network.domain = "dcos.internal" }
  }

  package mutating func setID(_ id: String) { file.id = id }

  package mutating func useInstaller(_ source: ArtifactSource) { file.dcos.installer = source }

  /// Authorizes the text of a `.pub` file, if it contains exactly one Ed25519 key.
  package mutating func authorize(_ text: String) {
    let lines = text.split(whereSeparator: \.isNewline).map(String.init)
      .filter { line in !line.hasPrefix("#") && line.contains { !$0.isWhitespace } }
    guard lines.count == 1, let key = HostKey.publicKey(inLine: lines[0]) else { return }
    // A line with control characters is replaced by the bare key, because the cluster file allows
    // none.
    let isPlain = lines[0].unicodeScalars.allSatisfy {
      ![.control, .unassigned].contains($0.properties.generalCategory)
    }
    file.ssh.authorizedKeys = [isPlain ? lines[0] : HostKey.line(of: key)]
  }

  private mutating func choose(_ image: String) throws(ForgeError) {
    file.image.name = CloudImage(rawValue: image.lowercased())
    guard file.image.name == nil else { return }
    guard image.contains(where: "./".contains) else {
      let names = CloudImage.allCases.map(\.rawValue).joined(separator: ", ")
      throw Self.invalid("--image", "\(names), or the path or URL of a qcow2 image")
    }
    file.image.source.location = try Self.read(image, .pathOrURL, "--image")
  }

  /// Names the nodes, and gives them the default addresses if those fit, or else consecutive ones.
  private mutating func place(masters: Int, agents: Int) throws(ForgeError) {
    let cidr = file.network.cidr
    let size = 1 << (32 - cidr.prefixLength)
    let fitsDefaultLayout = size >= 64 && agents <= 36
    // The array has the host part of the first address for the bootstrap node, the masters and the
    // agents, in that order.
    let firstHostNumbers = fitsDefaultLayout ? [8, 49, 13] : [2, 3, 3 + masters]
    guard firstHostNumbers[2] + agents < size else {
      throw Self.invalid("--cidr", "larger than \(cidr) for \(1 + masters + agents) nodes")
    }
    let names = [
      "lxcm02", Self.names("lxzk", masters, digits: 2), Self.names("lxb", agents, digits: 3),
    ]
    for index in file.nodes.indices {
      file.nodes[index].names = try? NodeSet(names[index])
      file.nodes[index].addresses = [cidr.address.advanced(by: firstHostNumbers[index])].compactMap(
        \.self)
    }
    if agents == 0 { file.nodes.removeLast() }
  }

  /// Returns a node set of `count` numbered names, such as `lxb001`, `lxb00[1-3]` or `lxb0[01-12]`.
  private static func names(_ stem: String, _ count: Int, digits: Int) -> String {
    let width = String(count).count
    let head = stem + String(repeating: "0", count: max(0, digits - width))
    return count == 1 ? head + "1" : "\(head)[\(1.zeroPadded(to: width))-\(count)]"
  }

  private static func read<Value>(
    _ text: String, _ type: ScalarType<Value>, _ option: String
  ) throws(ForgeError) -> Value {
    do throws(ScalarError) { return try type.read(text) } catch {
      throw invalid(option, type.name, error.reason)
    }
  }

  private static func invalid(_ option: String, _ wanted: String, _ why: String = "") -> ForgeError
  {
    ForgeError(
      .configuration, "\(option) must be \(wanted)", next: [.external(.changeArguments, why)])
  }

  /// The file, in which rarely changed keys with default values are comments.
  package var text: String {
    ClusterFileText.commented(
      zip(ClusterFile.keys.map { $0.describe(file) }, ClusterFile.description)
        .map(adjustedForStarter).filter { $0.name != "imported" })
  }

  /// Fits the key's example to this cluster, and uncomments the key if it differs from `standard`.
  private func adjustedForStarter(
    _ key: KeyDescription, _ standard: KeyDescription
  ) -> KeyDescription {
    var key = key
    if key.name == "pool_path" { key.example = .string(PoolDefinition.root + file.cluster) }
    if key.name == "gateway", let first = file.network.cidr.address.advanced(by: 1) {
      key.example = .string(first.description)
    }
    key.isMinor = key.isMinor && key.value == standard.value
    key.children = zip(key.children, standard.children).map(adjustedForStarter)
    return key
  }
}
