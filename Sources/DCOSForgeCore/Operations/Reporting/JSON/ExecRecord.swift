package import DCOSForgeCore
import ForgeHealth
package import ForgeModel

/// Describes the results of running a command on several nodes with `exec`, for JSON output.
package struct ExecRecord: Encodable, Sendable {
  package struct Node: Encodable, Sendable {
    package var node: String
    /// The value is `exited` or `signalled` if the command finished. Otherwise it gives the reason,
    /// such as `unreachable`, `timeout` or `interrupted`.
    package var outcome: String
    /// This is the command's exit status. The field is absent unless the command exited.
    package var status: Int32?
    /// This names the signal that terminated the command. The field is absent if no signal did.
    package var signal: String?
    package var output: String?
    package var errorOutput: String?
    /// This counts the bytes of standard output and standard error that were dropped after the
    /// first MiB. The field is absent if none were dropped.
    package var omittedBytes: Int?
    /// This is the error message if the command produced no result.
    package var fault: String?
    /// This is the ID of the known fault that matches the node's error, which `dcosforge explain`
    /// accepts. The field is absent if no known fault matches.
    package var knownFault: String?
  }

  package var schema = 1
  package var command: String
  /// There is one result per node, in the order of the cluster file.
  package var nodes: [Node]

  /// Pairs each node with its result of running `command`. `results` must be in the same order as
  /// `nodes`.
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

/// Describes the results of `cp`, for JSON output.
package struct CopyRecord: Encodable, Sendable {
  package struct File: Encodable, Sendable {
    package var node: String
    /// This is the destination path. The field is absent if the copy failed.
    package var path: String?
    /// This is the number of bytes that were copied. The field is absent if the copy failed.
    package var bytes: Int64?
    /// This is the error message if the copy failed.
    package var fault: String?
    /// This is the ID of the known fault that matches the copy's error, which `dcosforge explain`
    /// accepts. The field is absent if no known fault matches.
    package var knownFault: String?
  }

  package var schema = 1
  /// There is one copy result per node, in the order in which the nodes were given.
  package var files: [File]

  /// Pairs each node with its result of the file copy. `results` must be in the same order as
  /// `nodes`.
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
