package import ForgeModel

/// The confirmation that sshd was told to use a new host key.
package enum HostKeyReport {
  /// The path to which the private key is uploaded first, so that no script contains it.
  package static let uploadPath = HostKey.privatePath + ".dcosforge"

  package static func check(_ result: CommandResult, on node: NodeName) throws(ForgeError) {
    _ = try NodeReport(result, of: "replacing the host key", on: node.description)
  }

  package static var text: String { NodeReport.end }
}

extension NodeScript {
  static func setHostKey(_ publicLine: String) -> NodeScript {
    NodeScript(
      [
        ("key", .text(HostKey.privatePath)), ("upload", .text(HostKeyReport.uploadPath)),
        ("public", .text(publicLine)),
      ], files: [PackageResources.settings_sh, PackageResources.set_host_key_sh])
  }
}
