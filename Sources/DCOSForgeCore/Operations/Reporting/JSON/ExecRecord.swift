import ForgeHealth
package import ForgeModel
package import ForgeWorkflows

package struct ExecRecord: Encodable, Sendable {
  package struct Node: Encodable, Sendable {
    package var node: String
    /// Either `exited` or `signalled`, or why the command did not finish, such as `timeout`.
    package var outcome: String
    package var status: Int32?
    package var signal: String?
    package var output: String?
    package var errorOutput: String?
    /// The number of bytes of both outputs that were dropped after the first MiB.
    package var omittedBytes: Int?
    /// The error message, if the command produced no result.
    package var fault: String?
    /// The ID of the known fault, to pass to `dcosforge explain`.
    package var knownFault: String?
  }

  package var schema = 1
  package var command: String
  /// The results, in the order of the cluster file.
  package var nodes: [Node]

  package init(
    _ command: String, _ nodes: [NodeSpec], _ results: [Result<CommandResult, ForgeError>]
  ) {
    self.command = command
    self.nodes = zip(nodes, results).map { node, result in
      let name = node.name.description
      switch result {
      case .success(let result):
        var record = Node(
          node: name, outcome: "exited", output: result.standardOutput,
          errorOutput: result.standardError,
          omittedBytes: result.omitted > 0 ? result.omitted : nil)
        switch result.status {
        case .exited(let status): record.status = status
        case .signalled(let signal):
          record.outcome = "signalled"
          record.signal = signal
        }
        return record
      case .failure(let error):
        return Node(
          node: name, outcome: error.category.rawValue, fault: error.description,
          knownFault: KnownFaults.of(error)?.id)
      }
    }
  }
}

package struct CopyRecord: Encodable, Sendable {
  package struct File: Encodable, Sendable {
    package var node: String
    /// The destination path.
    package var path: String?
    package var bytes: Int64?
    package var fault: String?
    /// The ID of the known fault, to pass to `dcosforge explain`.
    package var knownFault: String?
  }

  package var schema = 1
  /// One result per node, in the order given.
  package var files: [File]

  package init(_ nodes: [NodeSpec], _ results: [Result<Copy.Copied, ForgeError>]) {
    files = zip(nodes, results).map { node, result in
      switch result {
      case .success(let copied):
        File(node: node.name.description, path: copied.path, bytes: copied.bytes)
      case .failure(let error):
        File(
          node: node.name.description, fault: error.description,
          knownFault: KnownFaults.of(error)?.id)
      }
    }
  }
}
