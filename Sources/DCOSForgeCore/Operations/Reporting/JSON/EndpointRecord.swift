package struct EndpointRecord: Encodable, Sendable {
  package struct Page: Encodable, Sendable {
    /// One of `dashboard`, `exhibitor`, `marathon` and `mesos`.
    package var service: String
    package var node: String
    package var url: String
    /// The URL of the same service in the tunnel, which chooses the master.
    package var tunnel: String
    /// Whether the web UI responded, or nil if it was not probed.
    package var answers: Bool?
    package var http: Int?
    /// A description of the probe's result.
    package var seen: String?
  }

  package var schema = 1
  package var cluster: String
  package var endpoints: [Page]
}
