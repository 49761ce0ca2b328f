/// Lists the cluster's web UIs, for JSON output.
package struct EndpointRecord: Encodable, Sendable {
  package struct Page: Encodable, Sendable {
    /// This names the web UI: `dashboard`, `exhibitor`, `marathon` or `mesos`.
    package var service: String
    /// This is the name of the master that serves the web UI.
    package var node: String
    package var url: String
    /// This is true if the web UI responded. The field is absent if it was not probed.
    package var answers: Bool?
    /// This is the HTTP status code. The field is absent if there was no response.
    package var http: Int?
    /// This describes what happened when the web page was requested. The field is absent if the
    /// page was not probed.
    package var seen: String?
  }

  package var schema = 1
  package var cluster: String
  package var endpoints: [Page]
}
