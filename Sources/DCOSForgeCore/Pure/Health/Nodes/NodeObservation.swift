import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol

/// What was seen of one node from outside and from inside, at one time.
package struct NodeObservation: Sendable {
  /// What stands where the node's domain belongs.
  package enum Machine: Hashable, Sendable {
    /// Our domain, in that state.
    case domain(DomainRecord.State)
    case absent
    /// Something without our mark.
    case foreign
    /// The node is on a machine that dcosforge did not make.
    case existing
    /// The hypervisor could not be asked; why.
    case unknown(String)

    /// `running`, `paused`, `shutoff`, `crashed`, `absent`, `foreign`, `existing` or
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

  /// When the reading was asked for and when it was there, by our own clock, in milliseconds since
  /// 1970.
  package struct Exchange: Hashable, Sendable {
    /// When connecting began.
    package var began: Int64
    /// When the script was sent, the connection being open.
    package var sent: Int64
    /// When all of its output was there.
    package var received: Int64

    package init(began: Int64, sent: Int64, received: Int64) {
      self.began = began
      self.sent = sent
      self.received = received
    }
  }

  package var machine: Machine
  /// The name of its hypervisor in the cluster file; empty with only one, and where there is no
  /// machine.
  package var hypervisor = ""
  /// Whether libvirt has its network interface disconnected.
  package var isLinkDown = false
  /// What the hypervisor host shows that concerns this node.
  package var hostFault: HostFault?
  /// What the node reported, or why it did not.
  package var reading: Result<HealthReport, ForgeError>
  /// When it was reported; nil when it was not.
  package var exchange: Exchange?
  /// The addresses under which others know the machine: the hypervisor's host, asked only when SSH
  /// does not reach it, and the nodes that have met it.
  package var knownAddresses: [IPv4Address]
  /// What speaks for two machines with one address, this node's or one that it has taken; nil when
  /// nothing does.
  var addressConflict: String?
  /// The addresses of the nodes that are evaluated together, sorted.
  var clusterAddresses: [IPv4Address] = []

  /// Whether nobody answers there: a refused login or another host key is an answer.
  package var isSilent: Bool {
    guard case .failure(let error) = reading, error.category == .unreachable else { return false }
    return ![.loginRefused, .sshThrottled, .hostKeyChanged].contains(error.code)
  }

  /// The release of DC/OS on the node; nil where none is, or none that is supported.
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

  /// Between which bounds the node's clock is ahead of ours, in milliseconds.
  ///
  /// The script's beginning is later than our sending, its end earlier than our receiving.
  var clockOffset: ClosedRange<Int64>? {
    guard case .success(let reading) = reading, let time = reading.time, let exchange else {
      return nil
    }
    let low = time.ended - exchange.received
    let high = time.began - exchange.sent
    return low <= high ? low...high : nil
  }
}
