package import ForgeDCOS
package import ForgeModel
import ForgeSupport

/// A failure that occurs in practice, with its signs, its cause and its remedy.
package struct KnownFault: Sendable {
  /// A text in another program's output that identifies a known fault. Signs never match
  /// dcosforge's own messages, because the faults that it detects itself have a ``FaultCode``.
  package struct Sign: Sendable {
    package enum Place: Hashable, Sendable {
      case journal(HealthComponent)
      /// The program output that any error quotes.
      case error
      /// The output in a hypervisor error, for messages that a node could also print about itself.
      case hypervisorError
    }

    package var place: Place
    /// The texts, of which any one must appear. A `…` matches any characters.
    package var texts: [String]

    init(_ place: Place, _ texts: String...) {
      self.place = place
      self.texts = texts
    }

    /// Returns one sign for the journal of each component that has units.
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

    /// The sign in words, such as `libvirt says "…"`.
    package var description: String {
      let words = texts.map { "\"\($0)\"" }.joined(separator: " or ")
      return switch place {
      case .journal(let component): "the journal of \(component.rawValue) says \(words)"
      case .error: "an error says \(words)"
      case .hypervisorError: "libvirt says \(words)"
      }
    }
  }

  /// The stable name that `dcosforge explain` accepts.
  package var id: String
  package var title: String
  /// The code under which dcosforge reports the fault, or nil if only signs identify it.
  package let code: FaultCode?
  package var signs: [Sign]
  package var cause: String
  /// The fix in words, or an empty string if `remedies` say it. It is a closure, because a command
  /// that the text suggests must repeat the options with which dcosforge is running.
  private var explanation: @Sendable () -> String
  /// A command that tells more, or fixes the fault. Here and in the remedies, NODE, ADDRESS and
  /// DOMAIN stand for the node and its VM.
  package var command: AdvisedCommand?
  private var remedies: [Remedy]
  /// The remedies that follow both `explanation` and `remedies`, such as a wipe.
  private var lastResorts: [Remedy]
  /// The upstream code or documentation on which this description is based.
  package var source: String

  /// Creates a known fault, whose only remedy is `fix` unless `next` lists others. `cure` is the
  /// command that carries out `fix`.
  init(
    _ id: String, _ title: String, signs: [Sign] = [], cause: String,
    fix: @autoclosure @escaping @Sendable () -> String = "", cure: AdvisedCommand? = nil,
    command: AdvisedCommand? = nil, next: [Remedy] = [], orWipe: Bool = false, source: String
  ) {
    self.id = id
    code = FaultCode(rawValue: id)
    self.title = title
    self.signs = signs
    self.cause = cause
    self.command = command
    self.source = source
    explanation = { cure == nil ? fix() : "" }
    remedies = cure == nil ? next : [.fix(id, fix(), command: cure)] + next
    lastResorts = orWipe ? [Self.wipe] : []
  }

  private static let wipe = Remedy.wipe("NODE")

  package var fixes: [String] {
    let words = explanation()
    return (words.isEmpty ? remedies.map(\.text) : [words]) + lastResorts.map(\.text)
  }

  package var fix: String { fixes.asAlternatives }

  /// The remedies, of which there is at least one.
  package var next: [Remedy] {
    (remedies.isEmpty ? [.fix(id, explanation())] : remedies) + lastResorts
  }

  /// The remedies to suggest when the affected node is unknown.
  package var nextWithoutNode: [Remedy] {
    let remedies = next.filter { $0.command?.needsNode != true }
    return remedies.isEmpty ? [.fix(id, fix)] : remedies
  }

  package func addressed(toHypervisor uri: String) -> KnownFault {
    mappingCommands { $0.addressed(toHypervisor: uri) }
  }

  /// Returns the fault with its placeholders filled in for a node.
  package func addressed(to node: NodeSpec, domain: String, uri: String) -> KnownFault {
    let values = ["NODE": "\(node.name)", "ADDRESS": "\(node.address)", "DOMAIN": domain]
    var fault = (node.existing == nil ? self : withoutVM).mappingCommands {
      $0.filling(values).addressed(toHypervisor: uri)
    }
    fault.remedies = fault.remedies.keepingDataDisks(of: node)
    fault.lastResorts = fault.lastResorts.keepingDataDisks(of: node)
    return fault
  }

  private func mappingCommands(_ change: (AdvisedCommand) -> AdvisedCommand) -> KnownFault {
    var fault = self
    fault.command = command.map(change)
    for list in [\KnownFault.remedies, \.lastResorts] {
      for index in fault[keyPath: list].indices {
        fault[keyPath: list][index].command = fault[keyPath: list][index].command.map(change)
      }
    }
    return fault
  }

  /// The fault without the remedies that need a VM, for a machine that dcosforge did not create.
  private var withoutVM: KnownFault {
    var left = next.compactMap { remedy -> Remedy? in
      if remedy == .run("restart NODE") { return .fix(id, "fix the cause, and reboot the machine") }
      if remedy == Self.wipe { return .reimageMachine }
      return remedy == .replaceVM || remedy.command?.needsVM == true ? nil : remedy
    }
    if left.isEmpty { left = [.fix(id, "check the machine with your own tools")] }
    var fault = left == next ? self : advising(all: left)
    if command?.needsVM == true { fault.command = nil }
    return fault
  }

  package func advising(_ remedy: Remedy) -> KnownFault {
    var fault = advising(all: [remedy])
    fault.command = remedy.command
    return fault
  }

  /// Returns the fault with other remedies, and with `fix` as their description unless it is empty.
  package func advising(all remedies: [Remedy], fix: String = "") -> KnownFault {
    var fault = self
    fault.explanation = { fix }
    fault.remedies = remedies
    fault.lastResorts = []
    return fault
  }

  package var recognition: [String] {
    (code == nil ? [] : ["dcosforge reports the code \(id)"]) + signs.map(\.description)
  }
}

package enum KnownFaults {
  /// All known faults. The first match wins, so more specific ones come first.
  package static let all: [KnownFault] =
    [
      hosts, kvm, downloads, packages, machines, nodes, journals, upgrades, services, mesos,
      units, building, workstation,
    ].flatMap(\.self)

  package static func named(_ id: String) -> KnownFault? { all.first { $0.id == id } }

  package static func nearest(to id: String) -> String? {
    ForgeSupport.nearest(to: id, among: all.map(\.id))
  }

  package static func of(_ check: ComponentHealth) -> KnownFault? {
    all.first { $0.code.map(check.codes.contains) == true }
  }

  package static func of(_ component: HealthComponent, journal line: String) -> KnownFault? {
    all.first { $0.matches(line, in: .journal(component)) }
  }

  /// Returns the fault that matches the error's output or code, addressed to its hypervisor.
  package static func of(_ error: ForgeError) -> KnownFault? {
    matching(error)?.addressed(toHypervisor: error.hypervisorURI ?? "")
  }

  private static func matching(_ error: ForgeError) -> KnownFault? {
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

/// The placeholders, such as NODE, in the commands that known faults suggest.
extension AdvisedCommand {
  /// Returns a command for the node that has the fault.
  package static func onNode(_ arguments: ArgumentList) -> AdvisedCommand {
    var command = exec(arguments, onEvery: nil)
    command.host = "NODE"
    return command
  }

  fileprivate var needsNode: Bool { filling(["NODE": "", "DOMAIN": ""]) != self }

  fileprivate func filling(_ values: [String: String]) -> AdvisedCommand {
    var command = self
    if runner == .node { command.host = values[host] ?? host }
    command.steps = steps.map { words in
      words.map { word in
        for (prefix, name) in [("http://ADDRESS:", "ADDRESS"), ("NODE=", "NODE")]
        where word.hasPrefix(prefix) {
          return word.replacing(name, with: values[name] ?? name)
        }
        return values[word] ?? word
      }
    }
    return command
  }
}

extension KnownFault {
  fileprivate func matches(_ text: String, in place: Sign.Place) -> Bool {
    signs.contains { $0.place == place && $0.matches(text) }
  }
}
