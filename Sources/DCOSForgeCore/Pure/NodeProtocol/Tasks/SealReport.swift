package import ForgeModel

extension NodeScript {
  static var seal: NodeScript {
    NodeScript(files: [PackageResources.dcos_sh, PackageResources.seal_sh])
  }
}

/// Checks the output of ``NodeTask/seal``, which prints only the `end` record before the VM powers
/// off.
package enum SealReport {
  /// Throws a `step` error if the output is truncated or the script failed, as it does on a node
  /// that has DC/OS.
  package static func check(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    _ = try NodeReport(result, of: "sealing the disk", on: node.description)
  }

  /// This is the output that the node script would print after sealing the disk.
  package static var text: String { NodeReport.end }
}
