import ForgeDCOS
package import ForgeModel

/// A run of `dcos_install.sh`, detached to survive a lost connection, and the wait for it.
package struct InstallRequest: NodeTask {
  package static let name = "install"
  package var action: String { "installing DC/OS" }
  package var outputLimit: Int { NodeReport.largeLimit }

  package let installation: Installation

  package init(_ installation: Installation) { self.installation = installation }

  package var variables: ScriptVariables {
    installation.variables
      + ["stages": installation.usesStagedPackages, "digests": installation.files.listing]
  }

  package func report(of result: CommandResult, on node: NodeName) throws(ForgeError)
    -> InstallReport
  {
    try InstallReport(records(in: result, on: node), for: installation, on: node)
  }
}

extension Installation {
  var variables: ScriptVariables {
    [
      "role": role.installerArgument, "url": bootstrapURL, "installer": files.installer,
      "inputs": inputs, "attributes": mesosAttributes, "region": region, "zone": zone,
      "fails_with_network_manager": version.failsWithNetworkManager,
    ]
  }

  /// The value of `MESOS_ATTRIBUTES`, or empty to keep DC/OS's default. It replaces the value that
  /// DC/OS gives public agents, so it has to repeat `public_ip:true`.
  package var mesosAttributes: String {
    guard !attributes.isEmpty else { return "" }
    return (attributes + (role == .publicAgent ? ["public_ip:true"] : [])).joined(separator: ";")
  }
}
