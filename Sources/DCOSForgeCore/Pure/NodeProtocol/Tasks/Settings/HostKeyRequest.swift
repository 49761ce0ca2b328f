import ForgeModel

/// The switch of sshd to the uploaded host key with this public line.
package struct HostKeyRequest: NodeTask {
  package typealias Report = Void
  package static let name = "set-host-key"
  package var action: String { "replacing the host key" }

  package let publicLine: String

  package init(_ publicLine: String) { self.publicLine = publicLine }

  /// The path to which the private key is uploaded first, so that no script contains it.
  package static let uploadPath = HostKey.privatePath + ".dcosforge"

  package var variables: ScriptVariables {
    ["key": HostKey.privatePath, "upload": Self.uploadPath, "public": publicLine]
  }
}
