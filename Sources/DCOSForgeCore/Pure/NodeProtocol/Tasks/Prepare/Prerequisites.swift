import ForgeDCOS
import ForgeModel

/// The prerequisites of DC/OS, from its system requirements (1.11 to 2.2), its preflight, and a
/// manual installation on CentOS 7. `lib/checks.sh` implements the checks under the same names.
package enum Prerequisites {
  /// A package, and a command whose presence makes the package unnecessary.
  struct Package: Hashable, Sendable {
    var name: String
    var command: String
  }

  /// The item that keeps yum from replacing Docker. Its fix only edits yum's settings.
  package static let dockerLock = "docker:lock"

  static func packages(for preparation: Preparation) -> [Package] {
    var packages = [("tar", "tar"), ("xz", "xz"), ("curl", "curl"), ("ipset", "ipset")]
    if preparation.role != .bootstrap {
      packages += [
        ("unzip", "unzip"), ("bind-utils", "nslookup"), ("iputils", "ping"),
        ("yum-utils", "yum-config-manager"), ("device-mapper-persistent-data", "thin_check"),
        ("lvm2", "lvm"),
      ]
      if !preparation.certificates.isEmpty { packages.append(("openssl", "openssl")) }
      // Only the preflight of DC/OS 1.12 requires ifconfig.
      if (preparation.version.major, preparation.version.minor) == (1, 12) {
        packages.append(("net-tools", "ifconfig"))
      }
    }
    return packages.map { Package(name: $0.0, command: $0.1) }
  }

  static func groups(for preparation: Preparation) -> [String] {
    guard preparation.role != .bootstrap else { return [] }
    return preparation.version.requiresNogroup ? ["nogroup", "docker"] : ["docker"]
  }

  /// Returns the names of a node's prerequisites, in the order in which they are fixed.
  package static func items(for preparation: Preparation) -> [String] {
    let isMember = preparation.role != .bootstrap
    var items = isMember ? ["leftovers", "cgroups"] : []
    items += ["selinux", "firewalld", "firewall", "certificates", "proxy", "repositories"]
    items += packages(for: preparation).map { "package:\($0.name)" }
    items += ["docker", dockerLock, "module:overlay", "docker:settings", "docker:service"]
    items += ["disk", "xfs"]
    guard isMember else { return items }
    items += ["certificates:mesos", "sysctl:bridge-nf-call-iptables"]
    items += groups(for: preparation).map { "group:\($0)" }
    items += ["locale", "hostname", "port:53", "modules", "mounts", "ipv6"]
    return items
  }
}
