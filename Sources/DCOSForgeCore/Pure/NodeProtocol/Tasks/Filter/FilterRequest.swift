import Algorithms
package import ForgeModel

/// The packet filter for one node.
package struct FilterRequest: Hashable, Sendable {
  package var filter: PacketFilter
  package var role: NodeRole
  var address: IPv4Address
  /// The port to keep open if the node cannot tell on which one dcosforge has logged in.
  var sshPort: Int
  /// Whether the operator has agreed to filter a node that is in use and has no filter yet.
  package var closes: Bool
  /// Whether the node had a filter before a snapshot was restored, so closing it cuts no client.
  package var wasFiltered = false
  /// Whether a node that has saved a filter with another `network.allow` loads that one instead.
  package var keepsAllowList = false

  package init(_ filter: PacketFilter, for node: NodeSpec, ssh: SSHSpec, closes: Bool) {
    self.filter = filter
    role = node.role
    address = node.address
    sshPort = ssh.login(of: node).port
    self.closes = closes
  }

  /// The interfaces on which only the node's own containers and the unwrapped packets of overlays
  /// arrive; `+` matches any suffix. The wrapped ones come from a node's address, as VXLAN or IP in
  /// IP. Every other interface is filtered, so that one which is added later is closed too.
  private static let innerInterfaces = [
    "lo", "docker+", "br-+", "veth+",
    // Mesos's bridge network and its overlay module (`gen/dcos-config.yaml`, dcos-net).
    "ucr-br+", "m-+", "d-+", "vtep+",
    // Calico (felix, `dataplane/linux`).
    "cali+", "tunl0", "vxlan.calico",
  ]

  /// The variables of `clients.sh`.
  static func variables(digest: String) -> [(name: String, value: NodeScript.Value)] {
    let pattern = innerInterfaces.map { $0.replacing("+", with: "[^ ]*") }.joined(separator: "|")
    return [("filter_digest", .text(digest)), ("inner_interfaces", .text(pattern))]
  }

  /// The most ranges in one rule: iptables's `multiport` takes 15 ports, and a range counts as two.
  private static let rangesPerRule = 7

  /// Returns the rules for `iptables-restore`, except those that only the node can know.
  private func rules(v6: Bool) -> String {
    // Only replies pass as established, so that a stranger's older connection is cut too. The last
    // of these rules is for DHCP, whose offers are no replies to conntrack.
    let always =
      ["-m conntrack --ctstate ESTABLISHED,RELATED --ctdir REPLY"]
      + (v6
        ? ["-p 58", "-p udp --sport 547 --dport 546"]
        : ["-m set --match-set dcosforge-nodes src", "-p icmp", "-p udp --sport 67 --dport 68"])
    let allowed = filter.allowed(on: role).flatMap { entry -> [String] in
      guard let source = entry.source, source.isV6 == v6 else { return [] }
      guard !entry.ports.isEmpty else { return ["-s \(source)"] }
      let ports = entry.ports.map { $0.text.replacing("-", with: ":") }
      return ports.chunks(ofCount: Self.rangesPerRule).flatMap { ranges in
        let list = ranges.joined(separator: ",")
        // Without the address check, the node would route to overlays and virtual IPs on the port.
        return ["tcp", "udp"].map {
          "-s \(source) -p \($0) -m multiport --dports \(list) "
            + "-m addrtype --dst-type LOCAL --limit-iface-in"
        }
      }
    }
    return
      (Self.innerInterfaces.map { "-A DCOSFORGE -i \($0) -j RETURN" }
      + ["-A DCOSFORGE -g DCOSFORGE-OUTSIDE"]
      + (always + allowed).map { "-A DCOSFORGE-OUTSIDE \($0) -j RETURN" }
      + ["-A DCOSFORGE-OUTSIDE -j DROP"]).joined(separator: "\n")
  }

  var script: NodeScript {
    NodeScript(
      Self.variables(digest: filter.digest) + [
        ("closes", .text(closes ? "1" : "0")), ("address", .text(address.description)),
        ("keeps_list", .text(keepsAllowList ? "1" : "0")),
        ("ssh_port", .text(String(sshPort))),
        ("nodes", .list(filter.nodes.sorted().map(\.description))),
        ("iptables_rules", .text(rules(v6: false))), ("ip6tables_rules", .text(rules(v6: true))),
      ],
      files: [
        PackageResources.dcos_sh, PackageResources.fixes_sh, PackageResources.filter_sh,
        PackageResources.clients_sh, PackageResources.set_filter_sh,
      ])
  }
}
