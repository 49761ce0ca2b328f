package import ForgeDCOS
package import ForgeModel
import ForgeSupport

/// Describes a failure that occurs in practice, including how to recognize it, its cause and its
/// remedy.
package struct KnownFault: Sendable {
  /// A text in another program's output that identifies a known fault.
  ///
  /// A sign never matches dcosforge's own messages, because the faults that dcosforge detects
  /// itself have a ``FaultCode``.
  package struct Sign: Sendable {
    /// Specifies where a text must appear to identify a known fault.
    package enum Place: Hashable, Sendable {
      /// The text appears in the journal of the component's units.
      case journal(HealthComponent)
      /// The text appears in the program output that any dcosforge error quotes.
      case error
      /// The text appears in a hypervisor error.
      ///
      /// This is for messages that a node could also print about itself.
      case hypervisorError
    }

    package var place: Place
    /// The fault is recognized if any one of these texts appears in a journal or an error.
    ///
    /// A `…` in a text matches any characters.
    package var texts: [String]

    init(_ place: Place, _ texts: String...) {
      self.place = place
      self.texts = texts
    }

    /// Returns patterns that identify a known fault by any of these texts, one pattern for the
    /// journal of each component that has systemd units.
    static func anyJournal(_ texts: String...) -> [Sign] {
      HealthComponent.allCases.filter { part in
        part == .otherUnits || NodeRole.allCases.contains { !part.units(for: $0).isEmpty }
      }.map { part in
        var sign = Sign(.journal(part))
        sign.texts = texts
        return sign
      }
    }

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

    /// Describes in words which text is searched for and where, such as `libvirt says "…"`.
    ///
    /// Keep the wording stable, because operators' scripts parse it in the output of `explain -o
    /// json`.
    package var description: String {
      let words = texts.map { "\"\($0)\"" }.joined(separator: " or ")
      return switch place {
      case .journal(let component): "the journal of \(component.rawValue) says \(words)"
      case .error: "an error says \(words)"
      case .hypervisorError: "libvirt says \(words)"
      }
    }
  }

  /// The ID is the fault's stable name, which `dcosforge explain` accepts.
  package var id: String
  /// The title summarizes the fault in a single line.
  package var title: String
  /// dcosforge reports the fault under this code.
  ///
  /// It is nil if the fault is recognized only by text in other programs' output.
  package let code: FaultCode?
  /// These patterns are searched for in journals and error output, and a match of any one
  /// identifies the fault.
  package var signs: [Sign]
  package var cause: String
  /// This text tells the operator how to fix the fault.
  package var fix: String
  /// This command gives more information or fixes the fault.
  ///
  /// Here and in `fix`, the placeholders NODE, ADDRESS, DOMAIN and URI stand for the node and its
  /// VM.
  package var command: String
  /// Lists the remedies, which may use the same placeholders as `command`.
  ///
  /// The list is never empty.
  package var next: [Remedy]
  /// Names the upstream code or documentation on which this description of the fault is based.
  package var source: String

  /// Creates a known fault.
  ///
  /// `next` lists the remedies to suggest. It defaults to running `command` if that command fixes
  /// the fault, and to the `fix` text otherwise.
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

  /// Converts a command into a remedy, or returns nil if the command shows information without
  /// fixing anything.
  private static func remedy(running command: String) -> Remedy? {
    if command.hasPrefix("dcosforge repair") { return .repair }
    let fixesFault = ["systemctl restart", "systemctl enable", "systemctl disable", "groupadd"]
      .contains { command.hasPrefix("dcosforge exec --node NODE -- \($0) ") }
    return fixesFault ? .run(String(command.trimmingPrefix("dcosforge "))) : nil
  }

  /// Returns the remedies to suggest when the affected node is unknown.
  package var nextWithoutNode: [Remedy] {
    let remedies = next.filter { !$0.command.contains("NODE") }
    return remedies.isEmpty ? [.fix(id, fix)] : remedies
  }

  /// Returns the fault with its placeholders filled in for a node.
  package func addressed(to node: NodeSpec, domain: String, uri: String) -> KnownFault {
    let values = [
      "NODE": "\(node.name)", "ADDRESS": "\(node.address)", "DOMAIN": domain,
    ]
    func fill(_ text: String) -> String {
      // Replace in a single pass, so that a substituted value is never mistaken for a placeholder.
      text.replacing(/\b(?:NODE|ADDRESS|DOMAIN)\b|-c URI/.wordBoundaryKind(.simple)) {
        values[String($0.0)] ?? "-c \(uri)"
      }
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

  /// Returns the fault without the remedies that need a VM.
  ///
  /// A machine that dcosforge did not create has no libvirt domain and no console that dcosforge
  /// could open.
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

  /// Returns the fault with its remedies replaced by the given one.
  package func advising(_ remedy: Remedy) -> KnownFault {
    var fault = self
    fault.fix = remedy.text
    fault.command = remedy.command
    fault.next = [remedy]
    return fault
  }

  /// Describes in words each way in which the fault is recognized.
  package var recognition: [String] {
    (code == nil ? [] : ["dcosforge reports the code \(id)"]) + signs.map(\.description)
  }
}

/// Provides the catalog of known faults, and matches checks, journal lines and errors against it.
package enum KnownFaults {
  /// These are all known faults.
  ///
  /// If several match an error, the first one wins, so more specific ones come first.
  package static let all: [KnownFault] =
    [
      hosts, kvm, downloads, packages, machines, nodes, journals, upgrades, services, mesos,
      units, building, workstation,
    ].flatMap(\.self)

  package static func named(_ id: String) -> KnownFault? { all.first { $0.id == id } }

  /// Returns the known ID closest to a misspelled one, or nil if none is close.
  package static func nearest(to id: String) -> String? {
    ForgeSupport.nearest(to: id, among: all.map(\.id))
  }

  /// Returns the known fault that corresponds to a health check's fault codes.
  package static func of(_ check: ComponentHealth) -> KnownFault? {
    all.first { $0.code.map(check.codes.contains) == true }
  }

  /// Returns the known fault that matches a line in the journal of a component's units.
  package static func of(_ component: HealthComponent, journal line: String) -> KnownFault? {
    all.first { $0.matches(line, in: .journal(component)) }
  }

  /// Returns the known fault that matches an error's quoted output or its fault code.
  package static func of(_ error: ForgeError) -> KnownFault? {
    let findings = error.findings.map { "\($0.check) \($0.detail)" }
    let output = findings.isEmpty ? error.observed : findings.joined(separator: "\n")
    let coded = error.code.flatMap { named($0.rawValue) }
    // For an error on the workstation, do not match the quoted output, because programs there print
    // the same messages as those on a node or hypervisor.
    if error.category == .configuration || workstation.contains(where: { $0.id == coded?.id }) {
      return coded
    }
    // A program's own message takes priority over the fault code, because it is more specific than
    // what dcosforge observes from outside.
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
