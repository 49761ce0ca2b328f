package import ForgeModel

extension NodeScript {
  static var seal: NodeScript {
    NodeScript(files: [PackageResources.dcos_sh, PackageResources.seal_sh])
  }
}

/// The result of sealing a VM's disk, which removes its machine-specific identity. The script
/// prints only the `end` record before the VM powers off.
package enum SealReport {
  /// Throws unless the script succeeded. It fails on a node that has DC/OS.
  package static func check(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    _ = try NodeReport(result, of: "sealing the disk", on: node.description)
  }

  /// The script's output after a success.
  package static var text: String { NodeReport.end }
}
