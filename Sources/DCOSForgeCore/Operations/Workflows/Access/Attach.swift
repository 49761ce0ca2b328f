package import ForgeModel
import ForgePlanning
package import ForgePorts

/// A terminal session on the serial console of a node's VM.
package struct Attach: Sendable {
  package enum End: Sendable {
    /// The operator's exit from the console with Ctrl-].
    case left
    case stopped
  }

  private let spec: ClusterSpec
  private let hypervisors: Hypervisors

  /// Ctrl-], which also detaches in `virsh console` and telnet.
  private static let detachKey: UInt8 = 0x1D

  package init(_ spec: ClusterSpec, on hypervisors: Hypervisors) {
    self.spec = spec
    self.hypervisors = hypervisors
  }

  /// Opens the console of a node's VM, even if the other hypervisors are unreachable.
  package func open(_ node: NodeSpec) async throws(ForgeError) -> any SerialConsole {
    let name = node.name.description
    guard node.existing == nil else {
      throw ForgeError(
        .configuration, "is an existing machine and has no console on the cluster's hypervisors",
        on: name, next: [.run(["ssh", name])])
    }
    let answers = await hypervisors.onEach { (name, hypervisor) async throws(ForgeError) in
      try await hypervisor.domains(as: name)
    }
    let domains = answers.sorted { $0.key < $1.key }.flatMap { (try? $0.value.get()) ?? [] }
    guard let own = ClusterIdentity(spec).domain(of: node.name, among: domains)?.record else {
      for answer in answers.values { _ = try answer.get() }
      throw ForgeError(
        .hypervisor, "has no VM", on: name, next: [.run("up", to: "create it")])
    }
    return try await hypervisors.named(own.hypervisor).openConsole(uuid: own.uuid)
  }

  /// Relays the console until Ctrl-] is pressed, the VM stops or the task is canceled, and closes
  /// it. The session goes on after `keys`, the typed input, ends, so that it can just be watched.
  package func run(
    _ console: any SerialConsole, keys: AsyncStream<[UInt8]>,
    print: @escaping @Sendable ([UInt8]) async -> Void
  ) async throws(ForgeError) -> End {
    let result = await withTaskGroup(of: Result<End?, ForgeError>.self) { group in
      group.addTask { await Self.type(keys, on: console) }
      group.addTask { await Self.show(console, print) }
      defer { group.cancelAll() }
      for await result in group {
        guard case .success(nil) = result else { return result }
      }
      return .success(.stopped)
    }
    await console.close()
    return try result.get() ?? .stopped
  }

  private static func type(
    _ keys: AsyncStream<[UInt8]>, on console: any SerialConsole
  ) async -> Result<End?, ForgeError> {
    do throws(ForgeError) {
      for await typed in keys {
        let sent = typed.prefix { $0 != detachKey }
        try await console.send(Array(sent))
        if sent.count < typed.count { return .success(.left) }
      }
      return .success(nil)
    } catch {
      return .failure(error)
    }
  }

  private static func show(
    _ console: any SerialConsole, _ print: @Sendable ([UInt8]) async -> Void
  ) async -> Result<End?, ForgeError> {
    do throws(ForgeError) {
      while true {
        let bytes = try await console.receive()
        if bytes.isEmpty { return .success(.stopped) }
        await print(bytes)
      }
    } catch {
      return .failure(error)
    }
  }
}
