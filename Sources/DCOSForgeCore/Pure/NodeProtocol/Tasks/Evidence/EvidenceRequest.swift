import ForgeDCOS
package import ForgeModel

package struct EvidenceRequest: Hashable, Sendable {
  package var role: NodeRole
  package var version: DCOSVersion
  package var address: IPv4Address

  /// The time that a node may spend collecting diagnostic information.
  package static let seconds = 30
  /// The number of bytes kept from the end of each command's output.
  package static let byteLimit = 1 << 18

  package init(role: NodeRole, version: DCOSVersion, address: IPv4Address) {
    self.role = role
    self.version = version
    self.address = address
  }
}

extension EvidenceRequest: NodeTask {
  package static let name = "collect-evidence"
  package var action: String { "collecting evidence" }
  package var outputLimit: Int { NodeReport.largeLimit }

  package var variables: ScriptVariables {
    let usual = LogSource.usual(for: role, version)
    let others = ["chronyd.service", "docker.service", "ntpd.service", "sshd.service"]
    return [
      "role": role.rawValue, "address": address, "units": Set(usual.units + others).sorted(),
      "journal_units": Set(usual.units + ["docker.service"]).sorted(),
      "container": usual.container, "seconds": Self.seconds, "limit": Self.byteLimit,
    ]
  }

  package func report(of result: CommandResult, on node: NodeName) -> EvidenceReport {
    EvidenceReport(result.standardOutput)
  }
}
