package import ForgeModel
import ForgeNodeProtocol

extension AuthorizeRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    let node = try run.node
    if claim != nil, let other = node.claim, other != claim {
      return .printed(AuthorizeReport.text(claimedBy: other))
    }
    var steps: [(time: Duration, body: TaskRun.Change<Void>)] = []
    if let claim, node.claim == nil {
      steps.append((.zero, { $0.claim(Adoption(claim: claim), on: $1.disk) }))
    }
    let wanted = AuthorizedKey(key)
    let present = node.keys.file.compactMap(AuthorizedKey.init)
    if !present.contains(where: { $0.blob == wanted?.blob && $0.options == wanted?.options }) {
      let lines = key.split(separator: "\n").map(String.init)
      steps.append(replacing("authorized keys") { $0.keys.file += lines })
    }
    try await run.work(steps)
    return .printed(AuthorizeReport.text(isNew: !steps.isEmpty))
  }
}

extension KeysRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    if let edit {
      let removed = Set(edit.remove).subtracting([edit.own])
        .union(edit.ownLines.isEmpty ? [] : [edit.own])
      func stays(_ line: String) -> Bool { !removed.contains(AuthorizedKey(line)?.blob ?? "") }
      try await run.work([
        replacing { $0.keys.added = edit.during },
        replacing { $0.keys.file = edit.ownLines + $0.keys.file.filter(stays) + edit.append },
        replacing { $0.keys.added = edit.after },
      ])
    }
    return .printed(try run.node.keys)
  }
}

extension HostKeyRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    let step = replacing { node in
      guard let file = node.files.removeValue(forKey: Self.uploadPath) else { return }
      node.files[HostKey.privatePath] = file
      node.hostKey = HostKey.publicKey(inLine: publicLine) ?? []
    }
    try await run.work([step])
    return .printed(NodeReport.end)
  }
}

extension ResolversRequest: SimulatedTask {
  func simulate(_ run: TaskRun) async throws(ForgeError) -> CommandResult {
    let report = ResolversReport(servers, isManaged: true)
    try await run.work([replacing { $0.resolvers = report }])
    return .printed(report)
  }
}

/// Returns the step that replaces one file. A run can be killed between two of them.
private func replacing(_ what: String = "settings", _ edit: @escaping (inout SimulatedNode) -> Void)
  -> (time: Duration, body: TaskRun.Change<Void>)
{
  let body: TaskRun.Change<Void> = { world, node in
    var node = node
    edit(&node)
    world.machines[node.disk] = node
    world.change(.changed(node.name, what))
  }
  return (.milliseconds(100), body)
}

extension SimulatedWorld {
  /// Returns a violation if a node's keys, resolvers or packet filter differ from the cluster file.
  package func staleSetting(of spec: ClusterSpec, userKey: String) -> String? {
    func accepted(_ lines: [String]) -> Set<String> {
      Set(lines.filter { !$0.hasPrefix("#") }.map(AuthorizedKey.listedLine))
    }
    let keys = accepted([userKey] + spec.ssh.authorizedKeys)
    for wanted in spec.nodes where wanted.existing == nil {
      guard let node = node(wanted.name) else { continue }
      if accepted(node.keys.file) != keys {
        return "truth: the run succeeds although \(node.name) accepts other keys"
      }
      if node.resolvers.servers != spec.network.guestResolvers {
        return "truth: the run succeeds although \(node.name) has other resolvers"
      }
    }
    return staleFilter(of: spec)
  }
}
