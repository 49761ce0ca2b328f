/// Lists the cluster's web UIs, for JSON output.
package struct EndpointRecord: Encodable, Sendable {
  package struct Page: Encodable, Sendable {
    /// The value is `dashboard`, `exhibitor`, `marathon` or `mesos`.
    package var service: String
    /// This is the name of the master that serves the page.
    package var node: String
    package var url: String
    /// This is true if the page responded.
    ///
    /// The field is absent if the page was not probed.
    package var answers: Bool?
    /// This is the HTTP status code.
    ///
    /// The field is absent if there was no response.
    package var http: Int?
    /// This describes the result of the probe.
    ///
    /// The field is absent if the page was not probed.
    package var seen: String?
  }

  package var schema = 1
  package var cluster: String
  package var endpoints: [Page]
}
