@testable import ForgeFiles
@testable import ForgeModel
@testable import ForgeSupport
@testable import ForgeTestSamples

/// A place where a test keeps the nodes' generations and SSH keys between runs.
protocol KeyStore: Sendable {
  func next(past generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys
  func renew(_ generations: [NodeName: Int]) throws(ForgeError)
  func restore(_ generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys
}

/// A cluster's SSH keys in memory, in place of the state directory.
final class KeyRing: KeyStore {
  private let keys: Locked<ClusterKeys>
  private let earlier = Locked<[NodeName: [ClusterKeys.Host]]>([:])

  init(_ keys: ClusterKeys) { self.keys = Locked(keys) }

  var all: ClusterKeys { keys.withLock { $0 } }

  func next(past generations: [NodeName: Int]) -> ClusterKeys {
    var keys = all
    for (node, generation) in generations {
      guard let host = keys.hosts[node] else { continue }
      let next = max(host.generation, generation) + 1
      let byte = Int(host.key.publicBytes[0]) + 100
      keys.hosts[node] = .init(
        key: .init(
          privateText: "private \(node) \(next)", publicLine: Samples.publicLine(byte),
          publicBytes: [UInt8](repeating: UInt8(truncatingIfNeeded: byte), count: 32)),
        generation: next)
    }
    return keys
  }

  func renew(_ generations: [NodeName: Int]) {
    for (node, host) in all.hosts where generations[node] != nil {
      earlier.withLock { $0[node, default: []].append(host) }
    }
    let next = next(past: generations)
    keys.withLock { $0 = next }
  }

  func restore(_ generations: [NodeName: Int]) -> ClusterKeys {
    keys.withLock { keys in
      for (node, generation) in generations {
        let host = earlier.withLock { $0[node]?.last { $0.generation == generation } }
        keys.hosts[node] = host ?? keys.hosts[node]
      }
      return keys
    }
  }
}

/// A cluster's SSH keys in a real state directory.
struct StoredKeys: KeyStore {
  private let directory: StateDirectory
  private let spec: ClusterSpec

  init(_ directory: StateDirectory, _ spec: ClusterSpec) {
    self.directory = directory
    self.spec = spec
  }

  func next(past generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys {
    try directory.nextKeys(for: spec, past: generations)
  }

  func renew(_ generations: [NodeName: Int]) throws(ForgeError) {
    try directory.advanceGenerations(past: generations)
  }

  func restore(_ generations: [NodeName: Int]) throws(ForgeError) -> ClusterKeys {
    try directory.restore(generations: generations)
    return try directory.keys(for: spec).all
  }
}
