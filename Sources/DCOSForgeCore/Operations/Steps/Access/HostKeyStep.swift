import ForgeClusterAccess
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

/// A step that gives a running VM its next host key. Its metadata names both keys meanwhile, so
/// that any operator can verify the node after an interruption.
struct HostKeyStep: Step {
  let node: NodeSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    guard let next = context.blueprint.wanted.keys.hosts[node.name]?.next else {
      throw .stalePlan(on: node.name)
    }
    let line = HostKey.line(of: next.publicBytes)
    try await context.upload(
      LocalArtifact(bytes: Array(next.privateText.utf8)), to: HostKeyRequest.uploadPath,
      mode: 0o600,
      on: node)
    try await context.machines.record(.hostKeyOffered(line: line), of: [node])
    try await context.run(HostKeyRequest(next.publicLine), on: node)
    try await context.proveLogin(to: node, hostKey: next.publicBytes)
    try await context.machines.updateMetadata(of: [node]) { (metadata) throws(ForgeError) in
      metadata.parts[.hostKey] = line
      try metadata.apply(.hostKeySettled)
    }
    return .changed("host key \(HostKey.fingerprint(of: next.publicBytes))")
  }
}
