import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol

/// A node's prerequisites, with the item names of ``Prerequisites``.
extension SimulatedNode {
  /// The prerequisites that the base image lacks. All others are satisfied from the start.
  static let lacking: Set<String> = [
    "selinux", "firewalld", "repositories", "package:unzip", "package:ipset", "package:bind-utils",
    "package:yum-utils", "docker", "module:overlay", "docker:settings", "docker:service",
    "sysctl:bridge-nf-call-iptables", "group:nogroup", "group:docker", "locale", "port:53",
    Prerequisites.dockerLock,
  ]

  func isSatisfied(_ item: String) -> Bool {
    if item == "leftovers" {
      return scriptState != "broken"
        && (dcos != .absent || keepsDataDisks || data.isEmpty && !hasRegistered)
    }
    return !Self.lacking.contains(item) || satisfied.contains(item)
  }

  func isSatisfied(_ item: String, for preparation: Preparation) -> Bool {
    item == "proxy" ? site == preparation.site : isSatisfied(item)
  }

  /// Returns the results of a subset of DC/OS's preflight checks, in DC/OS's order.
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

extension Preparation {
  var site: SimulatedNode.Site { .init(proxy: proxy, certificates: certificates) }
}
