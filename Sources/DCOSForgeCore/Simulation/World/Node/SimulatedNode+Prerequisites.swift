import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol

/// This extension simulates a node's prerequisites, using the item names of ``Prerequisites``.
extension SimulatedNode {
  /// The simulated base image lacks these prerequisites. All others are satisfied from the start.
  static let lacking: Set<String> = [
    "selinux", "firewalld", "repositories", "package:unzip", "package:ipset", "package:bind-utils",
    "package:yum-utils", "docker", "module:overlay", "docker:settings", "docker:service",
    "sysctl:bridge-nf-call-iptables", "group:nogroup", "group:docker", "locale", "port:53",
  ]

  /// Returns true if the named prerequisite is currently satisfied.
  func isSatisfied(_ item: String) -> Bool {
    if item == "leftovers" {
      return scriptState != "broken"
        && (dcos != .absent || isReimaged || data.isEmpty && !hasRegistered)
    }
    return !Self.lacking.contains(item) || satisfied.contains(item)
  }

  /// Returns the results of the simulated subset of DC/OS's preflight checks, in the order in which
  /// DC/OS runs them.
  func preflightChecks(_ version: DCOSVersion) -> [(line: String, passes: Bool)] {
    let hasDocker = isSatisfied("docker") && isSatisfied("docker:service")
    var checks = [
      (line: "Is SELinux disabled?", passes: isSatisfied("selinux")),
      (line: "Checking if docker is installed and in PATH:", passes: hasDocker),
    ]
    for command in ["curl", "tar", "xz", "unzip", "ipset"] {
      checks.append(
        ("Checking if \(command) is installed and in PATH:", isSatisfied("package:\(command)")))
    }
    if version.requiresNogroup {
      checks.append(("Checking if group 'nogroup' exists:", isSatisfied("group:nogroup")))
    }
    checks += [
      ("Checking if port 53 (required by dcos-net) is in use:", isSatisfied("port:53")),
      (
        "Checking Docker is configured with a production storage driver:",
        hasDocker && isSatisfied("docker:settings")
      ),
    ]
    return checks
  }
}
