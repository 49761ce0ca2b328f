import ForgeEngine
package import ForgeModel
import ForgePlanning
import ForgeSupport

/// A failure on one or more nodes, which is reported only once. Errors are the same failure if
/// their summaries and advice differ only in the node's name and address.
package struct SharedFailure: Sendable {
  private struct Member {
    var step: StepID?
    var error: ForgeError
    var node: NodeName?
  }

  private let spec: ClusterSpec
  private let members: [Member]

  /// Groups errors. One whose subject is not a node forms a group of its own.
  package static func all(_ errors: [ForgeError], in spec: ClusterSpec) -> [SharedFailure] {
    gather(errors.map { Member(error: $0, node: spec.node(blamedBy: $0)) }, in: spec)
  }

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

  var nodes: [NodeName] { members.compactMap(\.node) }

  /// The failed step with its nodes, such as `time lxb00[1-3]`.
  var step: String {
    guard let step = members[0].step else { return "" }
    return members.count > 1 ? "\(step.kind.rawValue) \(nodes.nodeSet)" : step.description
  }

  /// The suffix ` on SUBJECT`, or empty if the step's name already says where it failed.
  var place: String {
    first.subject.isEmpty || first.subject == members[0].step?.node?.description
      ? "" : " on \(shared(\.subject))"
  }

  var summary: String { shared(\.summary) }

  package var headline: String {
    let subject = members.count > 1 ? nodes.nodeSet : first.subject
    return subject.isEmpty ? summary : "\(subject): \(summary)"
  }

  package var detailLines: [String] { observedLines() + adviceLines }

  /// Returns each distinct observed output once, with at most `limit` lines each.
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

  /// The first node's advice, without placeholders so that its commands can be run as printed.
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
  func groupingKey(on node: NodeName, in spec: ClusterSpec) -> [String] {
    ([subject, summary] + adviceLines).map { spec.generalized($0, of: node) }
  }
}

extension ClusterSpec {
  func node(blamedBy error: ForgeError) -> NodeName? {
    NodeName(error.subject).flatMap { node($0)?.name }
  }
}
