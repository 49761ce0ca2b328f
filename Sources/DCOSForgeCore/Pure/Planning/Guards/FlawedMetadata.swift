package import ForgeModel

extension ObservedCluster {
  /// Returns a refusal if the stored lifecycle of a VM or of a kept disk makes no sense.
  package func flawRefusal(of spec: ClusterSpec) -> ForgeError? {
    func uri(_ name: String) -> String { spec.hypervisors.first { $0.name == name }?.uri ?? "" }
    let identity = ClusterIdentity(spec)
    for (vm, _) in identity.owned(among: domains) {
      if let refusal = vm.flawRefusal(uri: uri(vm.hypervisor)) { return refusal }
    }
    for disk in keptDisks {
      guard let flaw = disk.metadata?.flaw else { continue }
      let copy = identity.volumes(of: disk.node, generation: disk.generation).metadataVolume
      let delete = AdvisedCommand.virsh(
        ["vol-delete", "--pool", identity.poolName, copy], uri: uri(disk.id.hypervisor))
      return .flawedMetadata(
        of: disk.node, "volume \(copy): \(flaw)",
        .external(.removeCopy, "discard that description; the disks stay", command: delete))
    }
    return nil
  }
}

extension DomainRecord {
  package func flawRefusal(uri: String) -> ForgeError? {
    guard let metadata else { return nil }
    let isSuperseded = metadata.lifecycle.setup == .superseded
    guard let flaw = isSuperseded ? "pending has superseded, which only a copy may" : metadata.flaw
    else { return nil }
    // With `--config` and `--live` together, virsh cannot read the element and opens an empty file.
    let edit: ArgumentList = [
      "metadata", name, VMMetadata.namespace, "--key", "dcosforge", "--edit",
    ]
    let command: AdvisedCommand =
      state.isOn ? .virsh([edit, "--config"], [edit, "--live"], uri: uri) : .virsh(edit, uri: uri)
    let purpose =
      "correct that attribute" + (state.isOn ? " in both of the domain's definitions" : "")
    return .flawedMetadata(
      of: metadata.node, "\(location): \(flaw)",
      .external(.configureHost, purpose, command: command))
  }
}

extension ForgeError {
  fileprivate static func flawedMetadata(of node: NodeName, _ flaw: String, _ cure: Remedy) -> Self
  {
    ForgeError(
      .refused, "its stored metadata makes no sense", on: node.description, observed: flaw,
      next: [.external(.useOtherTool, "if a newer dcosforge wrote it, use that version"), cure],
      disposition: .final)
  }
}
