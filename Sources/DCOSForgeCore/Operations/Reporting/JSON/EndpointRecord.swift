/// The cluster's web pages as a JSON value, schema 1.
package struct EndpointRecord: Encodable, Sendable {
  package struct Page: Encodable, Sendable {
    /// `dashboard`, `exhibitor`, `marathon` or `mesos`.
    package var service: String
    /// The master.
    package var node: String
    /// The address of the page.
    package var url: String
    /// Whether it answers; absent when it was not asked.
    package var answers: Bool?
    /// The HTTP status; absent without an answer.
    package var http: Int?
    /// What was seen; absent when it was not asked.
    package var seen: String?
  }

  /// The version of this form.
  package var schema = 1
  package var cluster: String
  package var endpoints: [Page]
}
