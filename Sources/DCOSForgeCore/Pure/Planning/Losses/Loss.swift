package import ForgeModel

/// Something that a step takes away: it is shown before the run, and nothing else may be taken.
package struct Loss: Hashable, Sendable {
  /// The worst first.
  package enum Kind: String, CaseIterable, Sendable {
    case erase, detach
    case markGone = "mark-gone"
    case powerOff = "power-off"
    case interrupt

    /// Whether the run itself does not bring it back.
    package var isLasting: Bool { ![.powerOff, .interrupt].contains(self) }
  }

  package enum Object: Hashable, Sendable {
    case vm
    case disk(VolumeID)
    /// One of ``DomainRecord/extraDevices``.
    case device(String)
    /// The node's part of a snapshot, by libvirt's name.
    case snapshot(String)
    /// What is on the node's disks, which themselves stay.
    case data
    /// A persistent volume of Mesos, by its ID.
    case volume(String)
    /// The node's ID in Mesos.
    case agent
    case tasks
    case services
    /// What was changed in the node's DC/OS outside dcosforge.
    case drift
    /// The chance to undo a wipe, which it loses by erasing first.
    case undo
    /// The cluster's pool or network on a hypervisor.
    case shared(String, hypervisor: String)

    /// Its kind, and the name of one that has a name: `disk lxb001-1-0a1b2c3d.qcow2`.
    package var name: String {
      switch self {
      case .vm: "vm"
      case .disk(let volume): "disk \(volume.name)"
      case .device(let name): "device \(name)"
      case .snapshot(let name): "snapshot \(name)"
      case .data: "data"
      case .volume(let id): "volume \(id)"
      case .agent: "agent"
      case .tasks: "tasks"
      case .services: "services"
      case .drift: "drift"
      case .undo: "undo"
      case .shared(let name, _): name
      }
    }
  }

  /// A loss without its words, which may differ between two plans.
  package struct Key: Hashable, Sendable {
    package var kind: Kind
    package var object: Object
    /// Nil for what all nodes share.
    package var node: NodeName?

    package init(_ kind: Kind, _ object: Object, of node: NodeName?) {
      self.kind = kind
      self.object = object
      self.node = node
    }
  }

  package var key: Key
  /// What it is, without the node's name.
  package var detail: String
  /// For a persistent volume, as far as Mesos has described it.
  package var app: String?
  package var size: ByteCount?

  package init(_ kind: Kind, _ object: Object, of node: NodeName?, _ detail: String) {
    key = Key(kind, object, of: node)
    self.detail = detail
  }

  /// Whether a workload cannot have its data afterward; no run causes that unless it is confirmed.
  package var concernsData: Bool {
    key.kind == .erase || key.kind == .markGone || key.kind == .detach && key.object == .data
  }

  /// The volume that is erased, if this is such a loss.
  package var erasedDisk: VolumeID? {
    if case .disk(let volume) = key.object, key.kind == .erase { volume } else { nil }
  }
}

/// What the operator has agreed to lose in one command.
package struct Consent: Sendable {
  /// Which further losses a later plan of the same command may have.
  package enum Scope: Sendable {
    /// An operator at a terminal has agreed to exactly what was shown.
    case nothingElse
    /// Nobody can be asked, so only what a first plan could do without confirmation.
    case allButData
    /// The command has `--yes`.
    case allButErasures
  }

  private let agreed: Set<Loss.Key>
  private let scope: Scope

  package init(to losses: [Loss], and scope: Scope = .nothingElse) {
    agreed = Set(losses.map(\.key))
    self.scope = scope
  }

  /// The losses that the operator has not seen.
  package func unseen(among losses: [Loss]) -> [Loss] { losses.filter { !agreed.contains($0.key) } }

  /// Whether a later plan may have these losses.
  package func covers(_ losses: [Loss]) -> Bool {
    unseen(among: losses).allSatisfy { loss in
      switch scope {
      case .nothingElse: false
      case .allButData: !loss.concernsData
      case .allButErasures: loss.key.kind != .erase
      }
    }
  }
}
