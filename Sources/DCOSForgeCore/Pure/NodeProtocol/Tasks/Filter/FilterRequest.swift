import Algorithms
package import ForgeModel

/// The packet filter for one node.
package struct FilterRequest: Hashable, Sendable {
  package var filter: PacketFilter
  package var role: NodeRole
  var address: IPv4Address
  /// The port to keep open if the node cannot tell on which one dcosforge has logged in.
  var sshPort: Int
  /// Whether the filter is that of the cluster's record. If there is none yet, a node keeps the
  /// filter that it has, and one that is in use without a filter stays open.
  package var isRecorded: Bool

  package init(_ filter: PacketFilter, for node: NodeSpec, ssh: SSHSpec, isRecorded: Bool) {
    self.filter = filter
    role = node.role
    address = node.address
    sshPort = ssh.login(of: node).port
    self.isRecorded = isRecorded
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
  static func variables(digest: String) -> ScriptVariables {
    let pattern = innerInterfaces.map { $0.replacing("+", with: "[^ ]*") }.joined(separator: "|")
    return ["filter_digest": digest, "inner_interfaces": pattern]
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
    let entries = filter.allowed(on: role).filter { $0.source?.isV6 == v6 }
    let sources = entries.filter(\.ports.isEmpty).compactMap(\.source).map { "-s \($0)" }
    let ports = entries.flatMap { entry -> [String] in
      guard let source = entry.source else { return [] }
      let ports = entry.ports.map { $0.text.replacing("-", with: ":") }
      return ports.chunks(ofCount: Self.rangesPerRule).flatMap { ranges in
        let list = ranges.joined(separator: ",")
        return ["tcp", "udp"].map { "-s \(source) -p \($0) -m multiport --dports \(list)" }
      }
    }
    // The addresses of overlays and dcos-net's virtual IPs are local too, and must stay closed.
    let own = ["--limit-iface-in", "-m set --match-set dcosforge-own\(v6 ? "6" : "") dst"]
    let chains: [[String]] = [
      Self.innerInterfaces.map { "-A DCOSFORGE -i \($0) -j RETURN" },
      ["-A DCOSFORGE -g DCOSFORGE-OUTSIDE"],
      (always + sources).map { "-A DCOSFORGE-OUTSIDE \($0) -j RETURN" },
      own.map { "-A DCOSFORGE-OUTSIDE -m addrtype --dst-type LOCAL \($0) -g DCOSFORGE-PORTS" },
      ports.map { "-A DCOSFORGE-PORTS \($0) -j RETURN" },
      ["-A DCOSFORGE-OUTSIDE -j DROP", "-A DCOSFORGE-PORTS -j DROP"],
    ]
    return chains.joined().joined(separator: "\n")
  }
}

extension FilterRequest: NodeTask {
  package static let name = "set-filter"
  package var action: String { "loading the packet filter" }

  package var variables: ScriptVariables {
    Self.variables(digest: filter.digest) + [
      "is_recorded": isRecorded, "address": address, "access": SavedFilter(filter).text,
      "ssh_port": sshPort, "nodes": filter.nodes.sorted(), "iptables_rules": rules(v6: false),
      "ip6tables_rules": rules(v6: true),
    ]
  }

  package func report(of result: CommandResult, on node: NodeName) throws(ForgeError)
    -> FilterReport
  {
    do throws(ForgeError) {
      return try FilterReport(records(in: result, on: node), on: node)
    } catch {
      guard error.disposition != .retry, !result.succeeded else { throw error }
      var error = error
      error.code = error.code ?? .filterFailed
      error.next = [
        .run("up", to: "install ipset if its package is missing"),
        .external(.fixNode, "reinstall ipset and iptables on the node, and run the command again"),
      ]
      throw error
    }
  }
}
