package import ForgeModel

extension NodeScript {
  static var seal: NodeScript {
    NodeScript(files: [PackageResources.dcos_sh, PackageResources.seal_sh])
  }
}

/// Checks the output of the script that turns a VM's disk into a template by removing its
/// machine-specific identity. The script prints only the `end` record before the VM powers off.
package enum SealReport {
  /// Checks that the script removed the machine-specific identity from the node's disk. Throws a
  /// `step` error if its output is truncated or it failed, as it does on a node that has DC/OS.
  package static func check(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    _ = try NodeReport(result, of: "sealing the disk", on: node.description)
  }

  /// This is the output of a script that has successfully removed the machine-specific identity
  /// from a node's disk.
  package static var text: String { NodeReport.end }
}
