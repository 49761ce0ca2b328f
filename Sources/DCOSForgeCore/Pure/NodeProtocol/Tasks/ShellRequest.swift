package import ForgeModel

/// A run of a command line in the login user's shell, without a script.
package struct ShellRequest: NodeTask {
  package static let name = "shell"
  package var action: String { "the command" }

  package let command: String

  package init(command: String) { self.command = command }

  package var variables: ScriptVariables { ["command": command] }
  package var script: String { command }

  package func report(of result: CommandResult, on node: NodeName) -> CommandResult { result }
}

extension NodeTask where Self == ShellRequest {
  package static func shell(_ command: String) -> Self { Self(command: command) }
}
