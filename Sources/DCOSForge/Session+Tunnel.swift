import ForgeClusterAccess
import ForgeEngine
import ForgeFiles
import ForgeModel
import ForgeNodeProtocol
import ForgePorts
import ForgeSupport
import ForgeWorkflows
import Glibc
import SystemPackage

extension Session {
  func tunnelAddress(_ options: TunnelOptions) -> TunnelAddress {
    let directory = FilePath(stateDirectory.path.absolutePath).lexicallyNormalized()
    return TunnelAddress(
      of: "\(geteuid()) \(directory.string) \(spec.imported?.clusterID ?? "")", port: options.port)
  }

  /// Returns a relay that reads the keys for each login, because a tunnel outlasts the runs that
  /// replace them. It keeps its shell, which spaces out logins that were refused.
  func masterRelay() throws(ForgeError) -> MasterRelay {
    let last = Locked((key: keys.userPublicLine, shell: try context().shell))
    return MasterRelay(spec, clock: clock) { (master) async throws(ForgeError) in
      let session = spec.imported == nil ? try current : self
      let key = session.keys.userPublicLine
      if last.withLock({ $0.key }) != key {
        let shell = try session.context().shell
        last.withLock { $0 = (key, shell) }
      }
      return try await NodeConnections(spec, keys: session.keys, shell: last.withLock { $0.shell })
        .connection(to: master)
    }
  }

  /// Opens the tunnel, runs `body`, and returns at the first Ctrl-C, which counts as success.
  func holdTunnel(
    at address: TunnelAddress, checking: Bool = true,
    _ body: @escaping @Sendable () async throws -> Void
  ) async throws {
    let relay = try masterRelay()
    do {
      try await withInterrupts {
        let first = checking ? try await WebCheck(relay).dashboard().master : nil
        try await Tunnel(at: address, through: relay, first: first).open {
          Console.standard.printNote(
            "The tunnel to \(spec.name) is open for your user only; Ctrl-C closes it.")
          try await body()
          while true { try await clock.sleep(for: .seconds(86400)) }
        }
      }
    } catch is Interrupted {}
  }
}

extension Tunnel {
  init(at address: TunnelAddress, through relay: MasterRelay, first: NodeName?) {
    self.init(at: address, through: relay, first: first) {
      Console.standard.printNote("note: \($0)")
    }
  }
}
