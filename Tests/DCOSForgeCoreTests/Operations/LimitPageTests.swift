import ForgeSupport
import Foundation
import Testing

@testable import ForgeEvents
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeSSH
@testable import ForgeTestBasics
@testable import ForgeTestSimulated
@testable import ForgeWorkflows

/// Tests that the table of limits in docs/security.md matches the code.
@Suite(.limited(.cpu)) struct LimitPageTests {
  private static let page = ProjectTree.root + "/docs/security.md"

  private static let rows: [(what: String, limit: String)] = [
    ("output of a script about one node", mebibytes(ClockRequest().outputLimit)),
    (
      "output of a script that covers the cluster or relays program output",
      mebibytes(QueryRequest<NodesReport>(at: SmallWorld.node(1).address).outputLimit)
    ),
    (
      "Mesos's list of all agents, as transferred",
      mebibytes(AgentsRequest(at: SmallWorld.node(1).address).outputLimit)
    ),
    (
      "one node's journals, as transferred",
      mebibytes(LogRequest(units: []).outputLimit)
    ), ("lines parsed per node", "\(ReportText.lineLimit)"),
    ("lines of all nodes in `logs`, in memory", mebibytes(Logs.keptLimit)),
    ("an evidence bundle, uncompressed", mebibytes(EvidenceBundle.byteLimit)),
    ("objects in a script's output", "\(NodeReport.objectLimit)"),
    ("JSON nesting depth", "\(ForeignJSON.depthLimit)"),
    ("values in one JSON document", "\(ForeignJSON.valueLimit)"),
    ("definitions of apps, pods, groups and jobs", "\(Definitions.byteLimit / 1_000_000) MB"),
    ("values in those, or in a listing of a backup", "\(ForeignJSON.largeValueLimit)"),
    (
      "output per node in `exec -o json`; the rest is counted in `omittedBytes`",
      mebibytes(Execute.keptLimit)
    ),
    (
      "a file of unknown size in `cp`, as in `/proc`",
      mebibytes(Int(IncomingFile.unsizedLimit))
    ), ("libssh2 memory per connection", mebibytes(SSHSettings().memoryLimit)),
  ]

  private static func mebibytes(_ count: Int) -> String { "\(count >> 20) MiB" }

  @Test func securityPageListsTheCurrentLimits() throws {
    let text = try String(contentsOfFile: Self.page, encoding: .utf8)
    let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
    let start = try #require(lines.firstIndex { $0.hasPrefix("<!-- limits") })
    let end = try #require(lines.firstIndex(of: "<!-- end of limits -->"))
    let rows = lines[start..<end].filter { $0.hasPrefix("|") }.dropFirst(2)
    #expect(rows == ArraySlice(Self.rows.map { "| \($0.what) | \($0.limit) |" }))
  }
}
