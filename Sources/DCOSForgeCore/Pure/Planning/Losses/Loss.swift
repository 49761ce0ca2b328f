package import ForgeModel

/// Something that a step destroys or interrupts. Losses are shown before the run, and a step may
/// cause no loss that the plan does not declare.
package struct Loss: Hashable, Sendable {
  /// The kinds of loss, ordered from the most to the least severe.
  package enum Kind: String, CaseIterable, Sendable {
    case erase, detach
    /// The return of access that was taken away.
    case readmit
    case markGone = "mark-gone"
    case powerOff = "power-off"
    case interrupt

    /// Whether something is gone after the run, unlike after a power-off or an interruption.
    package var isPermanent: Bool { ![.readmit, .powerOff, .interrupt].contains(self) }
  }

  package enum Object: Hashable, Sendable {
    case vm
    case disk(VolumeID)
    /// A device that was attached outside dcosforge. A disk is identified by its path, a network
    /// interface by its MAC address, and any other device by its kind and number.
    case device(String)
    /// The node's part of a cluster snapshot, by its name in libvirt.
    case snapshot(String)
    /// Data on the node's disks, as opposed to the disks themselves.
    case data
    /// A Mesos persistent volume, by its ID.
    case volume(String)
    /// The persistent volumes on kept disks, where their IDs are unknown.
    case keptVolumes
    /// The node's agent ID in Mesos.
    case agent
    case tasks
    /// The service of a workload, by its ID.
    case app(String)
    /// Marathon's API.
    case marathon
    case services
    /// The access of machines that are not nodes, or of the one with this address.
    case access(IPRange?)
    /// An SSH key, by its fingerprint.
    case key(String)
    /// Docker's containers, which end when it restarts.
    case containers
    /// The changes that were made to the node's DC/OS outside dcosforge.
    case drift
    /// The ability to undo a wipe, which is lost if the old disks go before the new VM exists.
    case undo
    /// The cluster's storage pool or network on a hypervisor.
    case shared(String, hypervisor: String)

    /// The object's kind and any name of its own, such as `disk lxb001-1-0a1b2c3d.qcow2`.
    package var name: String {
      switch self {
      case .vm: "vm"
      case .disk(let volume): "disk \(volume.name)"
      case .device(let name): "device \(name)"
      case .snapshot(let name): "snapshot \(name)"
      case .data: "data"
      case .volume(let id): "volume \(id)"
      case .keptVolumes: "volumes on kept disks"
      case .agent: "agent"
      case .tasks: "tasks"
      case .app(let id): "app \(id)"
      case .marathon: "marathon"
      case .services: "services"
      case .access(let source): "access" + (source.map { " \($0)" } ?? "")
      case .key(let fingerprint): "key \(fingerprint)"
      case .containers: "containers"
      case .drift: "drift"
      case .undo: "undo"
      case .shared(let name, _): name
      }
    }
  }

  /// The identity of a loss, without its description, whose wording may differ between plans.
  package struct Key: Hashable, Sendable {
    package var kind: Kind
    package var object: Object
    /// The affected node, or nil for an object that all nodes share.
    package var node: NodeName?

    package init(_ kind: Kind, _ object: Object, of node: NodeName?) {
      self.kind = kind
      self.object = object
      self.node = node
    }
  }

  package var key: Key
  /// A description without the node's name.
  package var detail: String
  /// The Marathon app and the size of a lost persistent volume, if Mesos reported them.
  package var app: String?
  package var size: ByteCount?
  /// Whether the loss comes only when a disk returns, so that the run must not report it as done.
  package var awaitsReturn = false
  /// Whether the cause is a line that the cluster file lacks, which may be a mistake.
  var isRetirement = false

  package init(_ kind: Kind, _ object: Object, of node: NodeName?, _ detail: String) {
    key = Key(kind, object, of: node)
    self.detail = detail
  }

  /// Whether a workload loses its data, or something happens that the cluster file gives no hint
  /// of: a readmission, or the end of a retired agent's tasks, of clients' access or of containers.
  package var needsConsent: Bool {
    switch key.object {
    case .access, .key: true
    case .containers: true
    case .tasks where isRetirement: true
    default: losesData
    }
  }

  /// Whether a workload loses access to its data.
  package var losesData: Bool {
    switch key.object {
    case .data, .volume: key.kind.isPermanent
    default: key.kind == .erase || key.kind == .markGone
    }
  }

  /// Whether users find something down, as opposed to a routine interruption that they do not see.
  package var isOutage: Bool {
    if case .app = key.object { true } else { key.object == .marathon }
  }

  var endsTasks: Bool { key.object == .tasks || key.object == .containers }

  package var erasedDisk: VolumeID? {
    if case .disk(let volume) = key.object, key.kind == .erase { volume } else { nil }
  }
}

extension [Loss] {
  /// Returns one line for each of the first `limit` losses.
  package func listing(limit: Int) -> String {
    let lines = prefix(limit).map { ($0.key.node.map { "\($0): " } ?? "") + $0.detail }
    return (lines + (count > limit ? ["and \(count - limit) more"] : [])).joined(separator: "\n")
  }
}

/// The losses that the operator has agreed to for one command.
package struct Consent: Sendable {
  /// The further losses that a command may cause if it has to plan again after the consent.
  package enum Scope: Sendable {
    /// No further loss, because an operator at a terminal agreed to exactly what was shown.
    case nothingElse
    /// Anything that needs no consent, because no operator can be prompted.
    case allButData
    /// Anything but an erasure, because the command was given `--yes`.
    case allButErasures
  }

  private let agreed: Set<Loss.Key>
  private let scope: Scope

  package init(to losses: [Loss], and scope: Scope = .nothingElse) {
    agreed = Set(losses.map(\.key))
    self.scope = scope
  }

  package func unseen(among losses: [Loss]) -> [Loss] { losses.filter { !agreed.contains($0.key) } }

  package func covers(_ losses: [Loss]) -> Bool {
    unseen(among: losses).allSatisfy { loss in
      switch scope {
      case .nothingElse: false
      case .allButData: !loss.needsConsent
      case .allButErasures: loss.key.kind != .erase
      }
    }
  }
}
