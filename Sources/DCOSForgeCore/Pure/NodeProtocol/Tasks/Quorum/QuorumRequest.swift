package import ForgeModel

package struct QuorumRequest: NodeTask {
  package typealias Report = QuorumReport
  package static let name = "read-quorum"
  package var action: String { "reading the quorum" }

  package let masters: [IPv4Address]

  package init(masters: [IPv4Address]) { self.masters = masters }

  package var variables: ScriptVariables { ["masters": masters] }
}
