import ForgeEngine
package import ForgeModel
import ForgePlanning
import ForgeSupport

/// One failure of one or more nodes, to be told once.
///
/// Errors are one failure if their summary and advice differ only in the node's name and address.
package struct SharedFailure: Sendable {
  private struct Member {
    var step: StepID?
    var error: ForgeError
    var node: NodeName?
  }

  private let spec: ClusterSpec
  private let members: [Member]

  /// The failures among errors whose subjects may be nodes.
  package static func all(_ errors: [ForgeError], in spec: ClusterSpec) -> [SharedFailure] {
    gather(errors.map { Member(error: $0, node: spec.node(blamedBy: $0)) }, in: spec)
  }

  /// The failures of a run's steps.
  static func all(_ records: [StepRecord], in spec: ClusterSpec) -> [SharedFailure] {
    let members = records.compactMap { record in
      record.failure.map { Member(step: record.step.id, error: $0, node: record.step.id.node) }
    }
    return gather(members, in: spec)
  }

  private static func gather(_ members: [Member], in spec: ClusterSpec) -> [SharedFailure] {
    members.enumerated().gathered { index, member -> [String] in
      guard let node = member.node else { return ["\(index)"] }
      return [member.step?.kind.rawValue ?? ""] + member.error.likeness(on: node, in: spec)
    }.map { SharedFailure(spec: spec, members: $0.map(\.element)) }
  }

  /// The error of the first node.
  var first: ForgeError { members[0].error }

  /// The nodes that have it; none for a failure of the whole cluster.
  var nodes: [NodeName] { members.compactMap(\.node) }

  /// The step with its nodes, such as `time lxb00[1-3]`.
  var step: String {
    guard let step = members[0].step else { return "" }
    return members.count > 1 ? "\(step.kind.rawValue) \(nodes.nodeSet)" : step.description
  }

  /// Where the step failed, when its name does not say so.
  var place: String {
    first.subject.isEmpty || first.subject == members[0].step?.node?.description
      ? "" : " on \(shared(\.subject))"
  }

  /// What failed.
  var summary: String { shared(\.summary) }

  /// On what and what failed, for an error that belongs to no step.
  package var headline: String {
    let subject = members.count > 1 ? nodes.nodeSet : first.subject
    return subject.isEmpty ? summary : "\(subject): \(summary)"
  }

  /// What was seen, what to do, and the known fault.
  package var detailLines: [String] { observedLines() + adviceLines }

  /// Each observation once, in the words of the first node that made it.
  func observedLines(limit: Int = .max) -> [String] {
    let groups = members.gathered { spec.generalized($0.error.observed, of: $0.node) }
    return groups.flatMap { group -> [String] in
      let observed = group[0].error.observed
      let lines = observed.split(whereSeparator: \.isNewline).prefix(limit).map(String.init)
      let isSame = group.allSatisfy { $0.error.observed == observed }
      guard !lines.isEmpty, groups.count > 1 || !isSame else { return lines }
      let nodes = group.compactMap(\.node)
      let label = isSame ? nodes.nodeSet : "\(nodes[0]) (likewise \(nodes.dropFirst().nodeSet))"
      return ["on \(label):"] + lines.map { "  " + $0 }
    }
  }

  /// The advice for the first node, whose commands run as they are.
  var adviceLines: [String] {
    let isSame = members.allSatisfy { $0.error.advice == first.advice }
    return (isSame ? first : first.addingAdvice("likewise for \(nodes.dropFirst().nodeSet)"))
      .adviceLines
  }

  private func shared(_ field: (ForgeError) -> String) -> String {
    let text = field(first)
    return members.allSatisfy { field($0.error) == text }
      ? text : spec.generalized(text, of: members[0].node)
  }
}

extension ForgeError {
  /// What is equal for the errors of one ``SharedFailure``.
  func likeness(on node: NodeName, in spec: ClusterSpec) -> [String] {
    ([subject, summary] + adviceLines).map { spec.generalized($0, of: node) }
  }
}

extension ClusterSpec {
  /// The node that an error is about.
  func node(blamedBy error: ForgeError) -> NodeName? {
    NodeName(error.subject).flatMap { node($0)?.name }
  }
}
