import FoundationEssentials

/// The result of one HTTP request that a node made with `curl`.
package struct HTTPResult: Codable, Hashable, Sendable {
  /// The exit status of `curl`, where 0 means only that some response arrived.
  @InRange<NodeNumbers.ExitStatus> package var status: Int
  /// The HTTP status code, or 0 if no response arrived.
  @InRange<NodeNumbers.HTTPStatus> package var http: Int
  /// The final URL, after redirects.
  package var url: String
  /// The body, or the fields that the script extracted from it. It is never truncated.
  package var text: String
  /// The error message of `curl`.
  package var error: String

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

  /// Whether `curl` could not connect, as when nothing listens on the port.
  package var isRefused: Bool { status == 7 }
  package var isTimedOut: Bool { status == 28 }
  /// Whether `curl` itself failed, and not the server (libcurl-errors(3)).
  package var isLocalFailure: Bool {
    ![0, 6, 7, 8, 18, 22, 28, 35, 47, 51, 52, 55, 56, 60, 63].contains(status)
  }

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
