package import ForgeModel

extension NodeScript {
  static var seal: NodeScript {
    NodeScript(files: [PackageResources.dcos_sh, PackageResources.seal_sh])
  }
}

/// The result of sealing a VM's disk, which removes its machine-specific identity.
package enum SealReport {
  package static func check(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    _ = try NodeReport(result, of: "sealing the disk", on: node.description)
  }

  package static var text: String { NodeReport.end }
}
