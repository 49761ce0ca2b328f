import ForgeModel
import ForgePlanning
import ForgePorts
internal import FoundationEssentials

extension Hypervisors {
  /// Reads the authorized SSH keys from the VMs' seed images, once for each distinct list.
  func seedKeys(_ observed: ObservedCluster, _ blueprint: Blueprint) async -> [String: [String]] {
    let identity = blueprint.identity
    let ssh = blueprint.wanted.spec.ssh
    var lists: [String: [String]] = [Blueprint.loginPart(ssh, keys: []): []]
    for vm in identity.owned(among: observed.domains) where vm.metadata.keyLabels.isEmpty {
      if case .facts? = observed.nodes[vm.metadata.node] { continue }
      guard blueprint.isDue(.login, in: vm.metadata), lists[vm.metadata.parts[.login] ?? ""] == nil,
        let seed = try? await named(vm.record.hypervisor).downloadVolume(
          identity.volumes(of: vm).seed, in: identity.poolName, limit: PoolDirectory.downloadLimit)
      else { continue }
      // Store the key list under its own digest and not under the digest in the VM's metadata. They
      // can differ, because a lost seed image is rebuilt from a later cluster file.
      let keys = Self.listedKeys(in: seed)
      lists[Blueprint.loginPart(ssh, keys: keys)] = keys
    }
    return lists
  }

  /// Returns the authorized keys in a seed image, except for the cluster's own. The user data is
  /// JSON with one key per line, and the cluster's key comes first.
  private static func listedKeys(in seed: [UInt8]) -> [String] {
    let lines = seed.split(separator: UInt8(ascii: "\n")).map {
      $0.drop { $0 == UInt8(ascii: " ") }
    }
    let list = lines.drop { !$0.starts(with: "\"ssh_authorized_keys\"".utf8) }.dropFirst(2)
      .prefix { $0.first == UInt8(ascii: "\"") }
    let json = "[\(String(decoding: Array(list.joined()), as: UTF8.self))]"
    return (try? JSONDecoder().decode([String].self, from: Data(json.utf8))) ?? []
  }
}
