import ForgeModel
import ForgePorts
import ForgeSupport

/// A serial console that echoes its input.
final class SimulatedConsole: SerialConsole {
  private let cluster: SimulatedCluster
  private let uuid: String
  private let printed: Locked<[UInt8]>
  private let isOpen = Locked(true)

  init(cluster: SimulatedCluster, uuid: String, printing text: String) {
    self.cluster = cluster
    self.uuid = uuid
    printed = Locked(Array((text + "\n").utf8))
  }

  /// Waits for the next output. Returns no bytes once the VM has stopped or the console is closed.
  func receive() async throws(ForgeError) -> [UInt8] {
    while isOpen.withLock(\.self), cluster.read({ $0.domains[uuid]?.record.state == .running }) {
      let bytes = printed.withLock { printed in
        defer { printed = [] }
        return printed
      }
      if !bytes.isEmpty { return bytes }
      try await cluster.sleep(until: cluster.virtualClock.now.advanced(by: .milliseconds(15)))
    }
    return []
  }

  func send(_ bytes: [UInt8]) async throws(ForgeError) { printed.withLock { $0 += bytes } }

  func close() async {
    isOpen.withLock { $0 = false }
    cluster.change { _ = $0.consoles.remove(uuid) }
  }
}
