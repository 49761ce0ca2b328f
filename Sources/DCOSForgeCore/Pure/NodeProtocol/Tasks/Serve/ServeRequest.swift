package import ForgeModel

/// The start or recreation of the nginx container that serves `genconf/serve`.
package struct ServeRequest: NodeTask {
  package static let name = "serve"
  package var action: String { "serving DC/OS" }

  package let settings: NginxSettings

  package init(_ settings: NginxSettings) { self.settings = settings }

  package var variables: ScriptVariables {
    [
      "folder": settings.directory, "image": settings.image, "archive": settings.archive,
      "published": settings.published,
    ]
  }

  package func report(of result: CommandResult, on node: NodeName) throws(ForgeError) -> ServeReport
  {
    try ServeReport(records(in: result, on: node), settings, on: node)
  }
}
