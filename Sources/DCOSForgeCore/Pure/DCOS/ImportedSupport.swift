package import ForgeModel
import ForgeSupport

extension ClusterSpec {
  /// The error that refuses changes to an imported cluster of an unsupported kind.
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

  /// Returns the error that refuses changes to DC/OS Enterprise or to a cluster from a cloud
  /// template. `provider` is the cloud provider that a node reports, or is empty.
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
