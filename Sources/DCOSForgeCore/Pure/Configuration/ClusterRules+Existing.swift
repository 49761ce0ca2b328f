import ForgeModel

extension ClusterFile {
  var isImported: Bool { imported.clusterID != nil }
}

extension ClusterFile.Existing {
  func machine(at address: IPv4Address, in file: ClusterFile) -> ExistingMachine? {
    guard !file.isImported else {
      return ExistingMachine(
        login: file.imported.login.at(host ?? address.description, user: user, port: port))
    }
    return hostKey.flatMap(HostKey.publicKey).map {
      ExistingMachine(hostKey: $0, user: user, port: port)
    }
  }
}

/// The rules for imported clusters and existing machines.
extension ClusterRules {
  mutating func checkExisting(_ set: ClusterFile.Nodes, count: Int, at path: String) {
    guard decoder.isValid("imported.cluster_id") else { return }
    guard !file.isImported else {
      refuse(Self.machineKeys + ["existing.host_key"], at: path, "in an imported cluster")
      if count > 1 { refuse(["existing.host"], at: path, "for several nodes") }
      return
    }
    refuse(["existing.host"], at: path, "unless the cluster is imported")
    guard set.existing.hostKey != nil else {
      if let position = decoder.places["\(path).existing"], decoder.isValid("\(path).existing") {
        error(
          "missing-key", "\(path).existing is missing the required key \"host_key\"", at: position)
      }
      return
    }
    if count > 1 {
      error(
        "shared-host-key", "\(count) machines cannot share one host key",
        hint: "give each machine its own entry", at: place("\(path).existing.host_key"))
    }
    if file.network.mode != .bridge, decoder.isValid("network.mode") {
      error(
        "separate-networks",
        "an existing machine cannot join a libvirt \(file.network.mode.rawValue) network",
        hint: "set network.mode: bridge, with a bridge to the machine's network",
        at: place("\(path).existing", "network.mode"))
    }
    refuse(Self.machineKeys, at: path, "for an existing machine")
  }

  /// Rejects settings that an imported cluster would silently ignore.
  mutating func checkImported() {
    guard file.isImported else { return }
    let standard = ClusterFile()
    let ignored = [
      ("ssh", file.ssh != standard.ssh, "set the login under imported.ssh"),
      ("hypervisor", file.hypervisor != standard.hypervisor, "remove it: all nodes exist already"),
      ("hypervisors", !file.hypervisors.isEmpty, "remove it: all nodes exist already"),
    ]
    for (key, isSet, hint) in ignored where isSet {
      error("idle-key", "\(key) cannot be set in an imported cluster", hint: hint, at: place(key))
    }
    if decoder.places["nodes"] == nil {
      error("missing-key", "an imported cluster requires nodes", at: place("imported"))
    }
  }

  private static let machineKeys = ["hypervisor", "mac", "memory", "vcpus", "disk", "data_disks"]

  private mutating func refuse(_ keys: [String], at path: String, _ condition: String) {
    for key in keys where decoder.places["\(path).\(key)"] != nil {
      error(
        "idle-key", "\(key) cannot be set \(condition)", hint: "remove the key",
        at: place("\(path).\(key)"))
    }
  }
}
