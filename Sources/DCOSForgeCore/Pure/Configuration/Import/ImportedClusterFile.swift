package import ForgeModel
import ForgeSupport

/// The cluster file that `import` writes.
package struct ImportedClusterFile: Sendable {
  package let name: String
  package let text: String
  package let imported: ImportedSpec
  /// The nodes, with only those Mesos attributes that are valid in a cluster file.
  package private(set) var nodes: [NodeSpec] = []
  package private(set) var omissions: [String] = []

  /// Creates the file. `title` is DC/OS's `cluster_name`, and `docker` the masters' Docker version.
  package init(
    title: String, _ imported: ImportedSpec, version: DCOSVersion, docker: String,
    nodes: [NodeSpec]
  ) {
    name = Self.label(title, allowing: "_") ?? "dcos"
    self.imported = imported
    var file = ClusterFile()
    file.imported = ClusterFile.Imported(
      clusterID: Self.valid(imported.clusterID, .clusterID) ?? ImportedSpec.unknownID,
      variant: imported.variant == .open ? nil : imported.variant,
      bootstrapURL: imported.bootstrapURL.flatMap { Self.valid($0, .httpURL) },
      login: imported.login)
    var settings = JSONValue.object(["version": .integer(file.version), "cluster": .string(name)])
      .adding(
        JSONValue.values(of: ClusterFile.keys.map { $0.describe(file) }).members
          .filter { $0.name == "imported" }
      )
      .adding([.init(name: "dcos", value: .object(["version": .string("\(version)")]))])
    if let docker = Self.valid(docker, .packageVersion) {
      let packages = JSONValue.object(["docker": .object(["version": .string(docker)])])
      settings = settings.adding([.init(name: "packages", value: packages)])
    }
    var entries: [JSONValue] = []
    for var node in nodes {
      for attribute in node.attributes where Self.valid(attribute, .mesosAttribute) == nil {
        omissions.append(
          "\(node.name): omitted attribute \(attribute.excerpt), invalid in a cluster file")
        node.attributes.removeAll { $0 == attribute }
      }
      entries.append(Self.entry(node, imported.login))
      self.nodes.append(node)
    }
    text =
      "# Written by `dcosforge import`. The packages section applies only to new nodes.\n"
      + ClusterFileText.yaml(settings.adding([.init(name: "nodes", value: .array(entries))]))
  }

  package static func name(hostname: String, role: NodeRole, address: IPv4Address?) -> NodeName {
    let texts = [
      String(hostname.prefix { $0 != "." }),
      "\(role == .master ? "master" : "agent")-\(address?.description ?? "")",
    ]
    let names = texts.lazy.filter { $0 != "localhost" }
      .compactMap { label($0).flatMap(NodeName.init) }
    guard let name = names.first else {
      preconditionFailure("a role and an address make a DNS label")
    }
    return name
  }

  package static func line(of node: NodeSpec, _ common: OperatorLogin) -> String {
    ClusterFileText.flow(entry(node, common))
  }

  /// Converts the text to a DNS label, keeping ASCII letters, digits and the characters in `more`.
  private static func label(_ text: String, allowing more: String = "") -> String? {
    let words = text.lowercased().prefix(63).split {
      !($0.isASCII && ($0.isLetter || $0.isNumber) || more.contains($0))
    }
    return valid(words.joined(separator: "-"), .clusterName)
  }

  private static func valid(_ text: String, _ type: ScalarType<String>) -> String? {
    try? type.read(text)
  }

  private static func entry(_ node: NodeSpec, _ common: OperatorLogin) -> JSONValue {
    var members = JSONValue.object([
      "names": .string("\(node.name)"), "role": .string(node.role.rawValue),
      "address": .string("\(node.address)"),
    ]).members
    if !node.attributes.isEmpty {
      members.append(.init(name: "attributes", value: .array(node.attributes.map { .string($0) })))
    }
    guard let login = node.existing?.login else { return .object(members) }
    var own: [JSONValue.Member] = []
    if login.host != "\(node.address)" {
      own.append(.init(name: "host", value: .string(login.host)))
    }
    if let user = login.user, user != common.user {
      own.append(.init(name: "user", value: .string(user)))
    }
    if let port = login.port, port != common.port {
      own.append(.init(name: "port", value: .integer(port)))
    }
    return .object(members + (own.isEmpty ? [] : [.init(name: "existing", value: .object(own))]))
  }
}
