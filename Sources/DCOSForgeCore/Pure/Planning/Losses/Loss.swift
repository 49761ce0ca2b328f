package import ForgeModel

/// Something that a step destroys or interrupts. Losses are shown before the run, and a step may
/// cause no loss that the plan does not declare.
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
    /// The VM loses a device that was attached to it outside dcosforge. A disk is identified by its
    /// path, a network interface by its MAC address, and any other device by its kind and number.
    case device(String)
    /// The node loses its part of a cluster snapshot, which is identified by its name in libvirt.
    case snapshot(String)
    /// The step erases or detaches data that is stored on the node's disks, but keeps the disks.
    case data
    /// The step destroys the Mesos persistent volume with this ID.
    case volume(String)
    /// The node loses its agent ID in Mesos.
    case agent
    case tasks
    case services
    /// The step discards changes that were made to the node's DC/OS outside dcosforge.
    case drift
    /// The operator loses the ability to undo a wipe, because the wipe erases the old disks before
    /// it creates the new VM.
    case undo
    /// The step removes the cluster's storage pool or network from a hypervisor.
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
    /// This is the node whose object is destroyed or interrupted, or nil for an object that all
    /// nodes share.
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
  /// If a persistent volume is lost, `app` is its Marathon app and `size` is its size. Each is nil
  /// for other losses, or if Mesos did not report it.
  package var app: String?
  package var size: ByteCount?

  package init(_ kind: Kind, _ object: Object, of node: NodeName?, _ detail: String) {
    key = Key(kind, object, of: node)
    self.detail = detail
  }

  /// This is true if a workload loses access to its data. No run causes such a loss without
  /// confirmation.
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
  /// Determines what else a command may destroy or interrupt if it has to plan again after the
  /// operator has consented to its first plan.
  package enum Scope: Sendable {
    /// A new plan may destroy or interrupt nothing more than the first one, because an operator at
    /// a terminal agreed to exactly what was shown.
    case nothingElse
    /// No operator can be prompted, so a new plan may destroy or interrupt anything, unless a
    /// workload would lose access to its data.
    case allButData
    /// A new plan may cause further losses, unless it erases something, because the command was
    /// given `--yes`.
    case allButErasures
  }

  private let agreed: Set<Loss.Key>
  private let scope: Scope

  package init(to losses: [Loss], and scope: Scope = .nothingElse) {
    agreed = Set(losses.map(\.key))
    self.scope = scope
  }

  /// Returns the erasures and interruptions in `losses` that the operator has not agreed to.
  package func unseen(among losses: [Loss]) -> [Loss] { losses.filter { !agreed.contains($0.key) } }

  /// Returns whether the operator's consent also covers these erasures and interruptions, so that a
  /// new plan needs no further confirmation.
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
