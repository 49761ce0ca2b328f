package import ForgeModel

/// A query of a file's SHA-256, which is nil if the file does not exist.
package struct ChecksumRequest: NodeTask {
  package static let name = "checksum"
  package var action: String { "reading a checksum" }

  package let path: String

  package init(path: String) { self.path = path }

  package var variables: ScriptVariables { ["path": path] }
  package var script: String { "sha256sum < \(path.shellQuoted) 2>/dev/null | cut -d' ' -f1" }

  package func report(of result: CommandResult, on node: NodeName) -> String? {
    result.standardOutput.split(whereSeparator: \.isWhitespace).first.map(String.init)
  }
}
