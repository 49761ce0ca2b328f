import ForgeGenconf
import ForgeModel
package import ForgeNodeProtocol

/// How the configuration that is active on a node differs from its record.
package struct NodeDrift: Hashable, Sendable {
  /// From the record to what is active.
  package private(set) var changes: [GenerationInputs.Change] = []
  /// The record as it should be.
  package private(set) var inputs: GenerationInputs

  /// The name of a change that no parameter or file explains, such as another build.
  static let id = "configuration ID"
  /// Begins the name of an edited script that has no file in `genconf/`.
  private static let bin = "/opt/mesosphere/bin/"

  /// Whether ``inputs`` or the ID differ from what is recorded.
  package var outdatesRecord: Bool { changes.contains { !$0.name.hasPrefix(Self.bin) } }

  /// `known` are configurations that say what the digests of an earlier format stand for.
  package init(_ active: ActiveConfiguration, known: [GenconfFiles]) {
    let record = active.record
    inputs = GenerationInputs(text: record.inputs)
    guard !record.inputs.isEmpty, inputs.unfinishedChange == nil else { return }
    let hasOtherID = !record.recordedID.isEmpty && record.recordedID != record.id
    let recovered = try? RecoveredGenconf(active.files, of: "")
    if let recovered, let actual = try? GenerationInputs(active, of: "") {
      let isAdopted = !GenerationInputs.isGenerated(record.inputs)
      let translator = RecordTranslator(actual, GenconfFiles(recovered), others: known)
      inputs = GenerationInputs(text: translator.translate(record.inputs))
      // A parameter that DC/OS does not use leaves the ID, and so the node's files, as they were.
      let holds = !isAdopted && record.recordedID == record.id
      let values = Set(known.flatMap { GenerationInputs.inputs(of: $0.parameters) })
      changes = inputs.changes(to: actual).filter { change in
        guard !holds || Self.isScriptEdit(change),
          Self.isKept(change, by: recovered, isAdopted: isAdopted),
          !known.contains(where: { Self.hasWindowsScript($0, change.name, of: recovered) })
        else { return false }
        // The digest of a spelling that is not known any more may stand for the same value.
        guard !isAdopted, !hasOtherID, let old = change.old, change.new != nil else { return true }
        return Self.isScriptEdit(change) || old.count != 16 || !old.allSatisfy(\.isHexDigit)
          || values.contains(.init(name: change.name, value: old))
      }
      // Without a recorded ID, only the parameters themselves tell whether it has stayed.
      if !isAdopted, record.recordedID.isEmpty, !changes.isEmpty, let version = active.version,
        version == inputs.version, !changes.contains(where: { $0.name.hasPrefix("genconf/") }),
        recovered.ignores(changes.map(\.name), in: version)
      {
        changes = []
      }
    }
    changes.removeAll { $0.name == GenerationInputs.version }
    if let old = inputs.version, let new = active.version, old != new {
      changes.insert(.init(name: GenerationInputs.version, old: "\(old)", new: "\(new)"), at: 0)
    }
    let changed = Set(changes.map(\.name) + [GenerationInputs.version, GenerationInputs.installer])
    let lines =
      ["version \((active.version ?? inputs.version)?.description ?? "")"]
      + ["\(GenerationInputs.installer) \(GenerationInputs.unknownInstaller)"]
      + inputs.inputs.filter { !changed.contains($0.name) }.map(\.line)
      + changes.filter { $0.name != GenerationInputs.version }.compactMap { change in
        change.new.map { "\(change.name) \($0)" }
      }
    inputs = GenerationInputs(text: lines.joined(separator: "\n"))
    if changes.isEmpty, hasOtherID {
      changes = [.init(name: Self.id, old: record.recordedID, new: record.id)]
    }
    for name in recovered?.editsWithoutFile ?? [] {
      changes.append(.init(name: Self.bin + name, old: "generated", new: "edited"))
    }
  }

  /// An edit in place leaves the ID as it was.
  private static func isScriptEdit(_ change: GenerationInputs.Change) -> Bool {
    change.old != nil && change.name.hasPrefix("genconf/") && !change.name.contains("/check_bins/")
  }

  /// Whether a node keeps an input in the form that is recorded.
  private static func isKept(
    _ change: GenerationInputs.Change, by node: RecoveredGenconf, isAdopted: Bool
  ) -> Bool {
    guard change.name.hasPrefix("genconf/") else {
      return change.name != GenerationInputs.installer
        && (isAdopted || !node.movedPaths.contains(change.name))
    }
    let file = String(change.name.dropFirst("genconf/".count))
    let isInline = node.values.keys.contains { $0.hasPrefix("ip") && $0.hasSuffix("_contents") }
    return file.hasPrefix("check_bins/")
      || node.scripts[file] != nil && (isAdopted || node.movedPaths.isEmpty && !isInline)
  }

  /// DC/OS installs a script with CR LF as one with LF, and the record is of the file.
  private static func hasWindowsScript(
    _ genconf: GenconfFiles, _ input: String, of node: RecoveredGenconf
  ) -> Bool {
    let name = String(input.dropFirst("genconf/".count))
    guard input.hasPrefix("genconf/"), let installed = node.scripts[name] else { return false }
    let own = name == "ip-detect" ? Array(genconf.ipDetect.utf8) : genconf.others[name] ?? []
    return own.contains(0x0D) && own.replacing([0x0D, 0x0A], with: [0x0A]) == installed
  }

  /// What has changed on a node since `base` was imported, and is still as it was in the files.
  package static func changes(
    on active: ActiveConfiguration, since base: String, missingFrom files: GenerationInputs
  ) -> [GenerationInputs.Change] {
    var active = active
    active.record.inputs = base
    active.record.recordedID = ""
    return NodeDrift(active, known: []).changes.filter { files.has($0.old, for: $0.name) }
  }

  /// The changes that applying these inputs would undo.
  package func changes(missingFrom wanted: GenerationInputs) -> [GenerationInputs.Change] {
    changes.filter { wanted[$0.name] != $0.new }
  }

  /// The same without those that no file can hold.
  package func edits(missingFrom wanted: GenerationInputs) -> [GenerationInputs.Change] {
    changes(missingFrom: wanted).filter { $0.name != Self.id && !$0.name.hasPrefix(Self.bin) }
  }
}

extension GenerationInputs {
  /// These inputs with the values that `others` have, or lack, for some names.
  package func taking(_ names: [String], from others: GenerationInputs?) -> GenerationInputs {
    let taken = names.compactMap { name in others?[name].map { "\(name) \($0)" } }
    let own = inputs.filter { !names.contains($0.name) }.map(\.line)
    return GenerationInputs(text: (taken + own).joined(separator: "\n"))
  }
}
