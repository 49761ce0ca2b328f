package import ForgeModel

/// The command of `restart --run` or `--check`, prepared to run on one node.
package struct OperatorCommandLine: Hashable, Sendable {
  package let line: String
  package let program: OperatorProgram
  package var attempt = OperatorProgram.Attempt()
  let environment: [String]
  let dockerPackages: [String]

  package init(_ line: String, as program: OperatorProgram, on node: NodeSpec, of spec: ClusterSpec)
  {
    self.line = line
    self.program = program
    environment = spec.scriptEnvironment(on: node)
    dockerPackages = spec.packages.dockerPackages(of: spec.packages.dockerVersion)
  }
}

extension OperatorCommandLine: NodeTask {
  package typealias Report = ScriptReport
  package static let name = "run-command"
  package var action: String { "running a command" }

  package var variables: ScriptVariables {
    program.variables(attempt)
      + ["line": line, "environment": environment, "docker_packages": dockerPackages]
  }
}
