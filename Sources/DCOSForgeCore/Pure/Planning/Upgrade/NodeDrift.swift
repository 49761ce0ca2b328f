import ForgeGenconf
import ForgeModel
package import ForgeNodeProtocol

/// The difference between a node's active DC/OS configuration and dcosforge's record of it.
package struct NodeDrift: Hashable, Sendable {
  /// The changes from the recorded configuration (`old`) to the active one (`new`).
  package private(set) var changes: [GenerationInputs.Change] = []
  /// The recorded inputs, corrected to match the active configuration.
  package private(set) var inputs: GenerationInputs

  /// The name of a change to DC/OS's configuration ID that no parameter or file explains, as with
  /// another DC/OS build.
  static let id = "configuration ID"
  /// The prefix under which an edited script without a counterpart in `genconf/` is reported.
  private static let bin = "/opt/mesosphere/bin/"

  package var outdatesRecord: Bool { changes.contains { !$0.name.hasPrefix(Self.bin) } }

  /// Compares a node's active configuration with its record. Older records store some values only
  /// as hashes, which are resolved against the `known` configurations.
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
      // Changing a parameter that DC/OS does not use leaves DC/OS's configuration ID unchanged.
      // The node's files then keep the old value, which must not be reported as a manual edit.
      let isIDUnchanged = !isAdopted && record.recordedID == record.id
      let values = Set(known.flatMap { GenerationInputs.inputs(of: $0.parameters) })
      changes = inputs.changes(to: actual).filter { change in
        guard !isIDUnchanged || Self.isScriptEdit(change),
          Self.isComparable(change, by: recovered, isAdopted: isAdopted),
          !known.contains(where: { Self.differsOnlyInLineEndings($0, change.name, of: recovered) })
        else { return false }
        // Some parameters are recorded only as a hash. A recorded hash that matches no known
        // value is not reported as a change, because it may stand for another spelling of the same
        // value.
        guard !isAdopted, !hasOtherID, let old = change.old, change.new != nil else { return true }
        let isDigest = old.count == 16 && old.allSatisfy(\.isHexDigit)
        return Self.isScriptEdit(change) || !isDigest
          || values.contains(.init(name: change.name, value: old))
      }
      // If no configuration ID was recorded and DC/OS ignores all the changed parameters, the
      // changes are not reported.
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

  /// Returns whether the change edits a `genconf/` script, which keeps the configuration ID.
  private static func isScriptEdit(_ change: GenerationInputs.Change) -> Bool {
    change.old != nil && change.name.hasPrefix("genconf/") && !change.name.contains("/check_bins/")
  }

  /// Returns whether the node stores the changed input in the form in which it was recorded.
  private static func isComparable(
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

  /// Returns whether a script differs from the installed one only by CR LF line endings. DC/OS
  /// converts them to LF, but the record has the digest of the original file.
  private static func differsOnlyInLineEndings(
    _ genconf: GenconfFiles, _ input: String, of node: RecoveredGenconf
  ) -> Bool {
    let name = String(input.dropFirst("genconf/".count))
    guard input.hasPrefix("genconf/"), let installed = node.scripts[name] else { return false }
    let own = name == "ip-detect" ? Array(genconf.ipDetect.utf8) : genconf.others[name] ?? []
    return own.contains(0x0D) && own.replacing([0x0D, 0x0A], with: [0x0A]) == installed
  }

  /// Returns the changes on a node for which the local `files` still have the old value. `base` is
  /// the configuration that the node had when it was imported.
  package static func changes(
    on active: ActiveConfiguration, since base: String, missingFrom files: GenerationInputs
  ) -> [GenerationInputs.Change] {
    var active = active
    active.record.inputs = base
    active.record.recordedID = ""
    return NodeDrift(active, known: []).changes.filter { files.has($0.old, for: $0.name) }
  }

  /// Returns the changes that an upgrade to `wanted` would undo.
  package func changes(missingFrom wanted: GenerationInputs) -> [GenerationInputs.Change] {
    changes.filter { wanted[$0.name] != $0.new }
  }

  /// Returns the changes missing from `wanted` that the cluster file or `genconf/` can express.
  package func edits(missingFrom wanted: GenerationInputs) -> [GenerationInputs.Change] {
    changes(missingFrom: wanted).filter { $0.name != Self.id && !$0.name.hasPrefix(Self.bin) }
  }
}

extension GenerationInputs {
  package func taking(_ names: [String], from others: GenerationInputs?) -> GenerationInputs {
    let taken = names.compactMap { name in others?[name].map { "\(name) \($0)" } }
    let own = inputs.filter { !names.contains($0.name) }.map(\.line)
    return GenerationInputs(text: (taken + own).joined(separator: "\n"))
  }
}
