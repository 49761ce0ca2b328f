import ForgeModel

extension ClusterFile.Existing {
  /// The machine; nil where dcosforge makes one.
  var machine: ExistingMachine? {
    hostKey.flatMap(HostKey.publicKey).map {
      ExistingMachine(hostKey: $0, user: user, port: port)
    }
  }
}

/// Rules over machines that are there already.
extension ClusterRules {
  mutating func checkExisting(_ set: ClusterFile.Nodes, count: Int, at path: String) {
    guard set.existing.hostKey != nil else { return }
    if count > 1 {
      error(
        "shared-host-key", "\(count) machines cannot share one host key",
        hint: "give each machine its own entry", at: place("\(path).existing.host_key"))
    }
    if file.network.mode != .bridge, decoder.isSound("network.mode") {
      error(
        "separate-networks",
        "an existing machine cannot join a libvirt \(file.network.mode.rawValue) network",
        hint: "set network.mode: bridge, with a bridge to the machine's network",
        at: place("\(path).existing", "network.mode"))
    }
    for key in ["hypervisor", "mac", "memory", "vcpus", "disk"]
    where decoder.places["\(path).\(key)"] != nil {
      error(
        "idle-key", "\(key) cannot be set for an existing machine", hint: "remove the key",
        at: place("\(path).\(key)"))
    }
  }
}
