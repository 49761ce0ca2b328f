package import ForgeDCOS
package import ForgeModel
import ForgeSupport

/// Something that goes wrong in practice: how it is recognised, why it happens, what to do.
package struct KnownFault: Sendable {
  /// How a fault is recognised in what another program says: one of the texts, in a certain place.
  ///
  /// Never a text of our own: what dcosforge itself recognises has a ``FaultCode``.
  package struct Sign: Sendable {
    /// Where a text stands.
    package enum Place: Hashable, Sendable {
      /// In the journal of a component's units.
      case journal(HealthComponent)
      /// In the output that an error of any command quotes.
      case error
      /// The same, in errors of the hypervisor only: a node may say the same of itself.
      case hypervisorError
    }

    /// Where it stands.
    package var place: Place
    /// The texts; one of them is enough.
    ///
    /// A text with `…` in it must have all its parts, in that order.
    package var texts: [String]

    init(_ place: Place, _ texts: String...) {
      self.place = place
      self.texts = texts
    }

    /// The same texts in the journal of every component that has units.
    static func anyJournal(_ texts: String...) -> [Sign] {
      HealthComponent.allCases.filter { part in
        part == .otherUnits || NodeRole.allCases.contains { !part.units(for: $0).isEmpty }
      }.map { part in
        var sign = Sign(.journal(part))
        sign.texts = texts
        return sign
      }
    }

    /// Whether one of the texts is there.
    func matches(_ text: String) -> Bool {
      texts.contains { pattern in
        var rest = text[...]
        for half in pattern.split(separator: "…") {
          guard let range = rest.firstRange(of: half) else { return false }
          rest = rest[range.upperBound...]
        }
        return true
      }
    }

    /// The sign in words; scripts parse this form in `explain -o json`.
    package var description: String {
      let words = texts.map { "\"\($0)\"" }.joined(separator: " or ")
      return switch place {
      case .journal(let component): "the journal of \(component.rawValue) says \(words)"
      case .error: "an error says \(words)"
      case .hypervisorError: "libvirt says \(words)"
      }
    }
  }

  /// The stable name.
  package var id: String
  /// One line.
  package var title: String
  /// The code under which dcosforge itself reports it; nil when only the signs show it.
  package let code: FaultCode?
  /// How else it is recognised; any of these.
  package var signs: [Sign]
  /// Why it happens.
  package var cause: String
  /// What to do.
  package var fix: String
  /// A command that says more or puts it right.
  ///
  /// NODE, ADDRESS, DOMAIN and URI stand for the node and its machine, in the fix too.
  package var command: String
  /// What mends it, with the same placeholders; never empty.
  package var next: [Remedy]
  /// Where the fact comes from.
  package var source: String

  /// Without `next`, the move is the command if that mends the fault, and otherwise the fix.
  init(
    _ id: String, _ title: String, signs: [Sign] = [], cause: String, fix: String,
    command: String = "", next: [Remedy]? = nil, orWipe: Bool = false, source: String
  ) {
    self.id = id
    code = FaultCode(rawValue: id)
    self.title = title
    self.signs = signs
    self.cause = cause
    self.fix = fix
    self.command = command
    self.source = source
    self.next = next ?? [Self.remedy(running: command) ?? .fix(id, fix)]
    if orWipe {
      self.next.append(Self.wipe)
      self.fix += "; or \(Self.wipe.text)"
    }
  }

  private static let wipe = Remedy.wipe("NODE")

  /// Nil for a command that only inspects.
  private static func remedy(running command: String) -> Remedy? {
    if command.hasPrefix("dcosforge repair") { return .repair }
    let mends = ["systemctl restart", "systemctl enable", "systemctl disable", "groupadd"]
      .contains { command.hasPrefix("dcosforge exec --node NODE -- \($0) ") }
    return mends ? .run(String(command.trimmingPrefix("dcosforge "))) : nil
  }

  /// The moves where the node is not known.
  package var nextWithoutNode: [Remedy] {
    let remedies = next.filter { !$0.command.contains("NODE") }
    return remedies.isEmpty ? [.fix(id, fix)] : remedies
  }

  /// The fault with its commands as they run for a node.
  package func addressed(to node: NodeSpec, domain: String, uri: String) -> KnownFault {
    let values = [
      "NODE": "\(node.name)", "ADDRESS": "\(node.address)", "DOMAIN": domain,
    ]
    func fill(_ text: String) -> String {
      let isPublic = node.role == .publicAgent && text.hasSuffix(" dcos-mesos-slave")
      // One pass: a value is never taken for a placeholder.
      return text.replacing(/\b(?:NODE|ADDRESS|DOMAIN)\b|-c URI/.wordBoundaryKind(.simple)) {
        values[String($0.0)] ?? "-c \(uri)"
      } + (isPublic ? "-public" : "")
    }
    var fault = node.existing == nil ? self : withoutVM
    fault.fix = fill(fault.fix)
    fault.command = fill(fault.command)
    for (index, remedy) in fault.next.enumerated() {
      fault.next[index].purpose = fill(remedy.purpose)
      if case .run(let line) = remedy.action { fault.next[index].action = .run(fill(line)) }
    }
    let wipe = [Remedy.wipe("\(node.name)")]
    fault.fix = fault.fix.replacing(wipe.text, with: wipe.keepingDataDisks(of: node).text)
    fault.next = fault.next.keepingDataDisks(of: node)
    return fault
  }

  /// An existing machine has no domain, and no console that dcosforge could open.
  private var withoutVM: KnownFault {
    var fault = self
    if command.contains("virsh") || command.contains("dcosforge console") { fault.command = "" }
    fault.next = next.filter { $0 != .replaceVM && !$0.text.contains("virsh") }.map { remedy in
      if remedy == .run("restart NODE") { return .fix(id, "fix the cause, and reboot the machine") }
      return remedy == Self.wipe ? .reimageMachine : remedy
    }
    if fault.next.isEmpty { fault.next = [.fix(id, "check the machine with your own tools")] }
    if fault.next != next || fix.contains("virsh") { fault.fix = fault.next.text }
    return fault
  }

  /// The fault of a unit that systemd keeps restarting, where starting it once more cannot help.
  package func inCrashLoop(of unit: String, _ component: HealthComponent) -> KnownFault {
    var fault = self
    if fix.hasPrefix("start the unit") || fix.hasPrefix("restart ") {
      fault.fix =
        "systemd restarts \(unit) already, and it keeps failing: fix the error in its journal"
    }
    if command.contains("systemctl restart") {
      fault.command = "dcosforge logs NODE --component \(component.rawValue)"
    }
    if next.contains(where: { $0.command.contains("systemctl restart") }) {
      fault.next = [.fix(id, fault.fix)]
    }
    return fault
  }

  /// The fault with one other move in place of its own.
  package func advising(_ remedy: Remedy) -> KnownFault {
    var fault = self
    fault.fix = remedy.text
    fault.command = remedy.command
    fault.next = [remedy]
    return fault
  }

  /// All ways in which it is recognised, in words.
  package var recognition: [String] {
    (code == nil ? [] : ["dcosforge reports the code \(id)"]) + signs.map(\.description)
  }
}

/// Everything that is known to go wrong.
package enum KnownFaults {
  /// All entries.
  ///
  /// The order decides when several fit: the more particular stands first.
  package static let all: [KnownFault] =
    [
      hosts, kvm, downloads, packages, machines, nodes, journals, upgrades, services, mesos,
      building, workstation,
    ].flatMap(\.self)

  /// The entry of that name.
  package static func named(_ id: String) -> KnownFault? { all.first { $0.id == id } }

  /// The known id that is spelt most like this.
  package static func nearest(to id: String) -> String? {
    ForgeSupport.nearest(to: id, among: all.map(\.id))
  }

  /// The entry of what a check found.
  package static func of(_ check: ComponentHealth) -> KnownFault? {
    all.first { $0.code.map(check.codes.contains) == true }
  }

  /// The entry that a line of the journal of a component's units speaks of.
  package static func of(_ component: HealthComponent, journal line: String) -> KnownFault? {
    all.first { $0.matches(line, in: .journal(component)) }
  }

  /// The entry of an error.
  package static func of(_ error: ForgeError) -> KnownFault? {
    let findings = error.findings.map { "\($0.check) \($0.detail)" }
    let output = findings.isEmpty ? error.observed : findings.joined(separator: "\n")
    let coded = error.code.flatMap { named($0.rawValue) }
    // Programs say the same on every machine, so a sign counts only for the machine that failed.
    if error.category == .configuration || workstation.contains(where: { $0.id == coded?.id }) {
      return coded
    }
    // What a program says of itself is more particular than what is seen of it from outside.
    guard error.category == .hypervisor else {
      return all.first { $0.matches(output, in: .error) } ?? coded
    }
    return (hosts + kvm).first {
      $0.matches(output, in: .hypervisorError) || $0.matches(output, in: .error)
    } ?? coded
  }
}

extension KnownFault {
  fileprivate func matches(_ text: String, in place: Sign.Place) -> Bool {
    signs.contains { $0.place == place && $0.matches(text) }
  }
}
