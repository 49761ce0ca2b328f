package import ForgeModel

extension ClusterSpec {
  /// Why dcosforge must not change this imported cluster, with what works on it; nil if it may.
  package var unsupported: ForgeError? {
    let refused = "adopt, up, backup and restore are refused"
    if imported?.variant == .enterprise {
      return ForgeError(
        .refused, "DC/OS Enterprise is not supported", on: name,
        advice: "ssh, exec, cp and logs work; status, diagnose, nodes, services and export cannot "
          + "read components that require authentication; \(refused)", disposition: .final)
    }
    guard imported != nil, !dcos.version.isSupported else { return nil }
    return ForgeError(
      .refused, "DC/OS \(dcos.version) is not supported (only \(DCOSVersion.supported))", on: name,
      advice: "ssh, exec, cp, logs, nodes, services and export work; status and diagnose may "
        + "expect components that this version lacks; \(refused)", disposition: .final)
  }
}
