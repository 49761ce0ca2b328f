package import ForgeModel

/// DC/OS's own preflight for the role, and dcosforge's checks of ports and paths.
package struct PreflightRequest: NodeTask {
  package static let name = "preflight"
  package var action: String { "the preflight" }
  package var outputLimit: Int { NodeReport.largeLimit }

  package let installation: Installation

  package init(_ installation: Installation) { self.installation = installation }

  package var variables: ScriptVariables { installation.variables }

  package func report(of result: CommandResult, on node: NodeName) throws(ForgeError)
    -> PreflightReport
  {
    try PreflightReport(records(in: result, on: node), for: installation, on: node)
  }
}
