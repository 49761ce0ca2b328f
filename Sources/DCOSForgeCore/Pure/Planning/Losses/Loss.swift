package import ForgeModel

/// Something that a step destroys or interrupts.
///
/// Losses are shown before the run, and a step may cause no loss that the plan does not declare.
package struct Loss: Hashable, Sendable {
  /// The kinds of loss, ordered from the most to the least severe.
  package enum Kind: String, CaseIterable, Sendable {
    case erase, detach
    case markGone = "mark-gone"
    case powerOff = "power-off"
    case interrupt

    /// This is true if the run itself does not undo the loss.
    package var isPermanent: Bool { ![.powerOff, .interrupt].contains(self) }
  }

  package enum Object: Hashable, Sendable {
    case vm
    case disk(VolumeID)
    /// The device is one of ``DomainRecord/extraDevices``.
    case device(String)
    /// This is the node's part of a cluster snapshot, identified by its name in libvirt.
    case snapshot(String)
    /// This is data stored on the node's disks, while the disks themselves remain.
    case data
    /// This is a Mesos persistent volume, identified by its ID.
    case volume(String)
    /// This is the node's agent ID in Mesos.
    case agent
    case tasks
    case services
    /// These are changes that were made to the node's DC/OS outside dcosforge.
    case drift
    /// This is the ability to undo a wipe, which is lost if the wipe erases the old disks before it
    /// creates the new VM.
    case undo
    /// This is the cluster's pool or network on a hypervisor.
    case shared(String, hypervisor: String)

    /// The name is the object's kind, followed by its own name if it has one, such as `disk
    /// lxb001-1-0a1b2c3d.qcow2`.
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

  /// The identity of a loss, which excludes its description because the wording may differ between
  /// two plans.
  package struct Key: Hashable, Sendable {
    package var kind: Kind
    package var object: Object
    /// The node is nil for an object that all nodes share.
    package var node: NodeName?

    package init(_ kind: Kind, _ object: Object, of node: NodeName?) {
      self.kind = kind
      self.object = object
      self.node = node
    }
  }

  package var key: Key
  /// This describes the loss to the operator, without the node's name.
  package var detail: String
  /// `app` and `size` are set only for a persistent volume, and only if Mesos reported them.
  package var app: String?
  package var size: ByteCount?

  package init(_ kind: Kind, _ object: Object, of node: NodeName?, _ detail: String) {
    key = Key(kind, object, of: node)
    self.detail = detail
  }

  /// This is true if a workload loses access to its data.
  ///
  /// No run causes such a loss without confirmation.
  package var losesData: Bool {
    let detachesData = key.kind == .detach && key.object == .data
    return key.kind == .erase || key.kind == .markGone || detachesData
  }

  /// This is the erased volume if the loss erases a disk, and nil otherwise.
  package var erasedDisk: VolumeID? {
    if case .disk(let volume) = key.object, key.kind == .erase { volume } else { nil }
  }
}

/// The losses that the operator has agreed to for one command.
package struct Consent: Sendable {
  /// The additional losses that are allowed if the same command has to plan again.
  package enum Scope: Sendable {
    /// No additional loss is allowed, because an operator at a terminal agreed to exactly what was
    /// shown.
    case nothingElse
    /// No operator can be prompted, so every loss is allowed unless a workload would lose access to
    /// its data.
    case allButData
    /// Every loss except an erasure is allowed, because the command was given `--yes`.
    case allButErasures
  }

  private let agreed: Set<Loss.Key>
  private let scope: Scope

  package init(to losses: [Loss], and scope: Scope = .nothingElse) {
    agreed = Set(losses.map(\.key))
    self.scope = scope
  }

  /// Returns the losses that the operator has not been shown.
  package func unseen(among losses: [Loss]) -> [Loss] { losses.filter { !agreed.contains($0.key) } }

  /// Returns whether a later plan may cause these losses without another confirmation.
  package func covers(_ losses: [Loss]) -> Bool {
    unseen(among: losses).allSatisfy { loss in
      switch scope {
      case .nothingElse: false
      case .allButData: !loss.losesData
      case .allButErasures: loss.key.kind != .erase
      }
    }
  }
}
