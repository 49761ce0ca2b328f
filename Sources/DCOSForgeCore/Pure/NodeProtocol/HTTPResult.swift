import FoundationEssentials

/// The result of one HTTP request that a node made with `curl`.
package struct HTTPResult: Codable, Hashable, Sendable {
  /// This is the exit status of `curl`, where 0 means only that some response arrived.
  @InRange<NodeNumbers.ExitStatus> package var status: Int
  /// This is the HTTP status code, or 0 if no response arrived.
  @InRange<NodeNumbers.HTTPStatus> package var http: Int
  /// This is the final URL, after redirects.
  package var url: String
  /// This is the response body, or the fields that the node script extracted from it. It is never
  /// truncated.
  package var text: String
  /// This is the error message from `curl`.
  package var error: String

  /// Creates a result whose defaults describe a successful response with HTTP 200.
  package init(
    status: Int = 0, http: Int = 200, url: String, text: String = "", error: String = ""
  ) {
    self.status = status
    self.http = http
    self.url = url
    self.text = text
    self.error = error
  }

  package var isGood: Bool { status == 0 && (200..<300).contains(http) }

  /// This is true if curl could not connect (exit status 7), as when nothing listens on the port.
  package var isRefused: Bool { status == 7 }
  /// This is true if no complete response arrived in time.
  package var isTimedOut: Bool { status == 28 }
  /// This is true if `curl` itself failed, which means that its exit status indicates neither
  /// success nor a problem with the server (libcurl-errors(3)).
  package var isLocalFailure: Bool {
    ![0, 6, 7, 8, 18, 22, 28, 35, 47, 51, 52, 55, 56, 60, 63].contains(status)
  }

  /// This describes the result for messages, either as a status such as `HTTP 503` or as the reason
  /// why no response arrived.
  package var observation: String {
    switch (status, http) {
    case (0, _): "HTTP \(http)"
    case (6, _): "the hostname does not resolve"
    case (7, _): "connection refused"
    case (22, 400...): "HTTP \(http)"
    case (28, _): "timed out"
    case (52, _): "connection closed without a response"
    default: error.isEmpty ? "curl exited with status \(status)" : error
    }
  }
}
