package import ForgeModel

/// GET requests from a master to the URLs of workloads. No redirect is followed.
package struct GetRequest: NodeTask {
  package static let name = "get-urls"
  package var action: String { "asking the workloads" }
  package var outputLimit: Int { NodeReport.listingLimit }

  /// The most requests of one task, and how many of them are sent at once.
  package static let limit = 2000
  private static let atOnce = 50
  /// Marathon's default timeout of a readiness check.
  private static let seconds = 10

  package let urls: [String]
  package let readsBodies: Bool

  package init(_ urls: [String], readsBodies: Bool = false) {
    self.urls = urls
    self.readsBodies = readsBodies
  }

  /// The time that the requests take if none is answered.
  package var duration: Duration { .seconds(Self.seconds) * (urls.count / Self.atOnce + 1) }

  package var variables: ScriptVariables {
    [
      "urls": urls, "at_once": Self.atOnce, "seconds": Self.seconds,
      "limit": readsBodies ? NodeReport.smallLimit : 0,
    ]
  }

  /// Returns the answers by URL.
  package func report(of result: CommandResult, on node: NodeName) throws(ForgeError)
    -> [String: HTTPResult]
  {
    let answers: [HTTPResult] = try records(in: result, on: node).records("answer")
    guard answers.count == urls.count else {
      throw .queryFailure(from: "the workloads", on: node, "an answer is missing")
    }
    return Dictionary(zip(urls, answers)) { first, _ in first }
  }

  package static func text(_ answers: [HTTPResult]) -> String {
    answers.map { NodeReport.line("answer", $0) }.joined() + NodeReport.end
  }
}
