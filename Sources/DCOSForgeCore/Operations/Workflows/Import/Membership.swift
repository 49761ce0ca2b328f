import ForgeGenconf
import ForgeModel
import ForgeNodeProtocol

/// The machines that are nodes of an imported cluster, with a warning for each one left out. The
/// cluster's lists of nodes outrank a node's own report, which outranks the operator's inventory.
struct Membership {
  private(set) var nodes: [IPv4Address: Candidate] = [:]
  var warnings: [String] = []
  /// The hosts that the operator named. Each becomes nil once it matches a listed master or agent.
  private var named: [Candidate?]
  private var byHost: [String: Int] = [:]
  private var byOwnAddress: [IPv4Address: Int] = [:]
  private let origin: NodeDescription
  /// Whether the inventory uses addresses from another network than DC/OS, such as public ones.
  private let hasOutsideAddresses: Bool

  init(origin: NodeDescription, start: Candidate, named: [Candidate], isStartNamed: Bool) {
    self.origin = origin
    self.named = [start] + named
    let reached = ((isStartNamed ? [start] : []) + named).filter {
      $0.address != nil && $0.description?.address != nil
    }
    let agents = reached.filter { $0.description?.dcos != .installed(.master) }
    let sample = agents.isEmpty ? reached : agents
    hasOutsideAddresses =
      !sample.isEmpty && sample.allSatisfy { $0.address != $0.description?.address }
    for (index, candidate) in ([start] + named).enumerated().reversed() {
      byHost[candidate.login.host] = index
      if let address = candidate.description?.address { byOwnAddress[address] = index }
    }
  }

  static func masters(of node: NodeDescription) -> [IPv4Address] {
    let listed = (try? RecoveredGenconf(node.active.files, of: ""))?.masters ?? []
    let resolved = node.about.masters.split(whereSeparator: \.isWhitespace).compactMap(
      IPv4Address.init)
    return Set(listed.isEmpty ? resolved : listed).sorted()
  }

  /// Returns whether the node is in the cluster of `origin`, the import's first node. Without
  /// DC/OS's cluster IDs, one master in common suffices, as load-balanced masters can change.
  private func belongs(_ own: NodeDescription) -> Bool {
    let ids = [own, origin].map(\.about.clusterID)
    guard ids.contains("") else { return ids[0] == ids[1] }
    guard own.active.files != origin.active.files else { return true }
    let masters = Self.masters(of: own)
    return masters.isEmpty || !Set(masters).isDisjoint(with: Self.masters(of: origin))
  }

  /// Returns the host that the operator named for this address, and marks it as matched.
  mutating func claim(_ address: IPv4Address, amid listed: Set<String>) -> Candidate? {
    if let index = byHost["\(address)"], let candidate = named[index].take() { return candidate }
    guard let index = byOwnAddress[address], let host = named[index]?.login.host,
      !listed.contains(host)
    else { return nil }
    return named[index].take()
  }

  mutating func add(listed candidate: Candidate) {
    guard let address = candidate.address else { return }
    var candidate = candidate
    if let own = candidate.description {
      guard own.dcos != .absent, belongs(own) else {
        warnings.append("\(candidate.login.host) is left out: it is not a node of this cluster")
        return
      }
      if case .installed(let role) = own.dcos, role.isAgent, candidate.role.isAgent {
        candidate.role = role
      } else if own.dcos != .installed(candidate.role) {
        warnings.append(
          "\(address) is listed as \(candidate.role.rawValue), but has no finished installation "
            + "with that role alone; check /etc/mesosphere/roles on it")
      }
      if own.dcos.isFinished, own.address != address {
        warnings.append(
          "\(address): its detect_ip prints \(own.address.map { "\($0)" } ?? "no address"), so "
            + "DC/OS will not start there with the address that it has now")
      }
    }
    nodes[address] = candidate
  }

  /// Adds the hosts that the operator named but the cluster does not list.
  mutating func addRemaining(hasMasterList: Bool) {
    for case var candidate? in named {
      let host = candidate.login.host
      if let own = candidate.description {
        guard case .installed(let role) = own.dcos, belongs(own) else {
          warnings.append("\(host) is left out: it is not a node of this cluster")
          continue
        }
        candidate.role = role
        candidate.address = own.address ?? candidate.address
      }
      guard let address = candidate.address else {
        let state = candidate.description == nil ? "is unreachable" : "has no working detect_ip"
        warnings.append(
          "\(host) is left out: it \(state); to add it, set ansible_host to its address")
        continue
      }
      if let other = nodes[address] {
        // If the host names match, this is one machine listed under two names, which needs no
        // warning.
        if other.description?.about.hostname != candidate.description?.about.hostname,
          candidate.description != nil
        {
          warnings.append("\(host) is left out: it has the address of \(other.name()), \(address)")
        }
      } else if candidate.role == .master, hasMasterList || candidate.description == nil {
        warnings.append("\(host) is left out: it is not among the cluster's masters")
      } else if candidate.description == nil, hasOutsideAddresses {
        warnings.append(
          "\(host) is left out: it is unreachable, and the inventory's other addresses are not "
            + "those that DC/OS uses; add it under its own address unless Mesos lists it")
      } else {
        nodes[address] = candidate
      }
    }
    named = []
  }
}
