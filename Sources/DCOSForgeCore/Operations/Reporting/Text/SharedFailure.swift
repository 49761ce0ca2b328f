import ForgeEngine
package import ForgeModel
import ForgePlanning
import ForgeSupport

/// Groups the occurrences of one failure on one or more nodes, so that it is reported only once.
/// Errors count as the same failure if their summaries and advice differ only in the node's name
/// and address.
package struct SharedFailure: Sendable {
  private struct Member {
    var step: StepID?
    var error: ForgeError
    var node: NodeName?
  }

  private let spec: ClusterSpec
  private let members: [Member]

  /// Groups errors into shared failures. An error whose subject is not a node forms a group of its
  /// own.
  package static func all(_ errors: [ForgeError], in spec: ClusterSpec) -> [SharedFailure] {
    gather(errors.map { Member(error: $0, node: spec.node(blamedBy: $0)) }, in: spec)
  }

  /// Groups the errors of a run's failed steps into shared failures.
  static func all(_ records: [StepRecord], in spec: ClusterSpec) -> [SharedFailure] {
    let members = records.compactMap { record in
      record.failure.map { Member(step: record.step.id, error: $0, node: record.step.id.node) }
    }
    return gather(members, in: spec)
  }

  private static func gather(_ members: [Member], in spec: ClusterSpec) -> [SharedFailure] {
    members.enumerated().gathered { index, member -> [String] in
      guard let node = member.node else { return ["\(index)"] }
      return [member.step?.kind.rawValue ?? ""] + member.error.groupingKey(on: node, in: spec)
    }.map { SharedFailure(spec: spec, members: $0.map(\.element)) }
  }

  var first: ForgeError { members[0].error }

  /// Returns the affected nodes. The list is empty for a cluster-wide failure.
  var nodes: [NodeName] { members.compactMap(\.node) }

  /// This is the name of the failed step with the affected nodes, such as `time lxb00[1-3]`.
  var step: String {
    guard let step = members[0].step else { return "" }
    return members.count > 1 ? "\(step.kind.rawValue) \(nodes.nodeSet)" : step.description
  }

  /// Returns the suffix ` on SUBJECT` that says where the step failed, or an empty string if the
  /// step's name already says so.
  var place: String {
    first.subject.isEmpty || first.subject == members[0].step?.node?.description
      ? "" : " on \(shared(\.subject))"
  }

  var summary: String { shared(\.summary) }

  /// Returns `subject: summary`, for reporting an error that does not belong to a step.
  package var headline: String {
    let subject = members.count > 1 ? nodes.nodeSet : first.subject
    return subject.isEmpty ? summary : "\(subject): \(summary)"
  }

  /// Returns the lines that follow the summary: the observed output, the advice and the known
  /// fault.
  package var detailLines: [String] { observedLines() + adviceLines }

  /// Returns each distinct observed output once, as reported by the first node that had it, with at
  /// most `limit` lines each.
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

  /// Returns the first node's advice without placeholders, so that its commands can be run as
  /// printed.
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
  /// Returns a key for reporting the same error on several nodes only once. Errors with equal keys
  /// are reported together.
  func groupingKey(on node: NodeName, in spec: ClusterSpec) -> [String] {
    ([subject, summary] + adviceLines).map { spec.generalized($0, of: node) }
  }
}

extension ClusterSpec {
  /// Returns the node that is the error's subject, or nil if the subject is not a node of this
  /// cluster.
  func node(blamedBy error: ForgeError) -> NodeName? {
    NodeName(error.subject).flatMap { node($0)?.name }
  }
}
