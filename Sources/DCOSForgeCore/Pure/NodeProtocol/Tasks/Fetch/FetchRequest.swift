package import ForgeModel

/// A download of the files that an installing node fetches first from the bootstrap URL.
package struct FetchRequest: NodeTask {
  package static let name = "fetch-served"
  package var action: String { "fetching from the bootstrap node" }

  package let url: String

  package init(url: String) { self.url = url }

  package var variables: ScriptVariables { ["url": url] }

  package func report(of result: CommandResult, on node: NodeName) throws(ForgeError) -> FetchReport
  {
    try FetchReport(records(in: result, on: node), url: url, on: node)
  }
}
