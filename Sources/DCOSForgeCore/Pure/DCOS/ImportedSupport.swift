package import ForgeModel
import ForgeSupport

extension ClusterSpec {
  /// Returns the error that refuses changes if this is an imported cluster of an unsupported kind,
  /// or nil if changes are allowed. The error lists the commands that still work.
  package var unsupported: ForgeError? {
    if imported?.variant == .enterprise { return Self.unsupported(name, isEnterprise: true, "") }
    guard imported != nil, !dcos.version.isSupported else { return nil }
    return ForgeError(
      .refused, "DC/OS \(dcos.version) is not supported (only \(DCOSVersion.supported))", on: name,
      next: [.external(.useOtherTool, "make changes with the tools that installed the cluster")],
      note: "ssh, exec, cp, logs, nodes, services and export work; status and diagnose may "
        + "expect components that this version lacks; adopt, up, backup and restore are refused",
      disposition: .final)
  }

  /// Returns the error that refuses changes to a cluster that runs DC/OS Enterprise or came from a
  /// cloud template, or nil for any other cluster. `provider` is the cloud provider that a node
  /// reports, or is empty.
  package static func unsupported(_ name: String, isEnterprise: Bool, _ provider: String)
    -> ForgeError?
  {
    if isEnterprise {
      return ForgeError(
        .refused, "DC/OS Enterprise is not supported", on: name,
        next: [.external(.useOtherTool, "make changes with the tools that installed the cluster")],
        note: "ssh, exec, cp and logs work; status, diagnose, nodes, services and export cannot "
          + "read components that require authentication; adopt, up, backup and restore are "
          + "refused", disposition: .final)
    }
    guard !provider.isEmpty else { return nil }
    return ForgeError(
      .refused, "a cluster from the \(provider.excerpt) cloud template is not supported", on: name,
      next: [.external(.useOtherTool, "make changes with the tools that installed the cluster")],
      note: "the template holds parameters that genconf/ lacks; the read-only commands and "
        + "backup work; adopt, up and restore are refused", disposition: .final)
  }
}
