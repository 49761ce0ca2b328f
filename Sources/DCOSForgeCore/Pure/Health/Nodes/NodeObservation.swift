import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol

/// Combines the hypervisor's view of one node with the node's own health report, taken at the same
/// time.
package struct NodeObservation: Sendable {
  /// Describes what the hypervisor has under the name of the node's domain.
  package enum Machine: Hashable, Sendable {
    /// The libvirt domain with the node's name belongs to this cluster, and is in the given state.
    case domain(DomainRecord.State)
    case absent
    /// A domain with this name exists, but lacks this cluster's metadata.
    case foreign
    /// The node runs on an existing machine that dcosforge did not create.
    case existing
    /// The hypervisor could not be queried, for the given reason.
    case unknown(String)

    /// Returns `running`, `paused`, `shutoff`, `crashed`, `absent`, `foreign`, `existing` or
    /// `unknown`.
    package var word: String {
      switch self {
      case .domain(let state): state.rawValue
      case .absent: "absent"
      case .foreign: "foreign"
      case .existing: "existing"
      case .unknown: "unknown"
      }
    }
  }

  /// Records the timing of one health request by the workstation's clock, in milliseconds since
  /// 1970.
  package struct Exchange: Hashable, Sendable {
    /// This is when the SSH connection attempt started.
    package var began: Int64
    /// This is when the workstation sent the health script to the node over the open SSH
    /// connection.
    package var sent: Int64
    /// This is when the health script's complete output had arrived.
    package var received: Int64

    package init(began: Int64, sent: Int64, received: Int64) {
      self.began = began
      self.sent = sent
      self.received = received
    }
  }

  package var machine: Machine
  /// This is the hypervisor's name in the cluster file. It is empty if the cluster has only one
  /// hypervisor, or if the node has no VM.
  package var hypervisor = ""
  /// This is true if the link of the VM's network interface is set to down in libvirt.
  package var isLinkDown = false
  /// This is the fault of the hypervisor host, if any, that affects this node.
  package var hostFault: HostFault?
  /// The libvirt network that dcosforge created for the node, or nil if it uses the host's bridge.
  package var network: NetworkSpec?
  /// Contains the node's health report, or the error that prevented reading it.
  package var reading: Result<HealthReport, ForgeError>
  /// These timestamps record the SSH exchange that fetched the node's health report, and are nil if
  /// no report arrived.
  package var exchange: Exchange?
  /// Lists the IP addresses that the other nodes and the hypervisor associate with this machine.
  /// The hypervisor is queried only if SSH cannot reach the node.
  package var knownAddresses: [IPv4Address]
  /// Describes an address conflict that involves this node, or is nil if there is none. Either
  /// another machine uses this node's address, or this node uses another node's.
  var addressConflict: String?
  /// These are the addresses of all nodes that are checked together with this one, in ascending
  /// order.
  var clusterAddresses: [IPv4Address] = []

  /// This is true if nothing responds at the node's address. A refused login, a throttled
  /// connection or a changed host key counts as a response.
  package var isSilent: Bool {
    guard case .failure(let error) = reading, error.category == .unreachable else { return false }
    return ![.loginRefused, .sshThrottled, .hostKeyChanged].contains(error.code)
  }

  /// Returns the DC/OS version on the node, or nil if none is installed or the version is
  /// unsupported.
  var release: DCOSVersion? {
    guard case .success(let reading) = reading,
      let release = DCOSVersion(reading.installation.release ?? ""), release.isSupported
    else { return nil }
    return release
  }

  package init(
    machine: Machine, reading: Result<HealthReport, ForgeError>, exchange: Exchange? = nil,
    knownAddresses: [IPv4Address] = []
  ) {
    self.machine = machine
    self.reading = reading
    self.exchange = exchange
    self.knownAddresses = knownAddresses
  }

  /// Returns the bounds, in milliseconds, on how far the node's clock is ahead of the
  /// workstation's. The bounds hold because the health script, which reads the node's clock, starts
  /// after the workstation sends it and finishes before the workstation receives its output.
  var clockOffset: ClosedRange<Int64>? {
    guard case .success(let reading) = reading, let time = reading.time, let exchange else {
      return nil
    }
    let low = time.ended - exchange.received
    let high = time.began - exchange.sent
    return low <= high ? low...high : nil
  }
}
