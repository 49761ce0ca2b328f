import FoundationEssentials

/// How `curl` fared with one URL.
package struct HTTPReading: Codable, Hashable, Sendable {
  /// The exit status of `curl`; 0 says only that an answer came.
  @InRange<NodeNumbers.ExitStatus> package var status: Int
  /// The answer's status code; 0 when none came.
  @InRange<NodeNumbers.HTTPStatus> package var http: Int
  /// The URL that answered in the end, after redirects.
  package var url: String
  /// The body, or the fields of it that the script picks; never a cut one.
  package var text: String
  /// What `curl` complained of.
  package var error: String

  /// Makes a reading; an answer by default.
  package init(
    status: Int = 0, http: Int = 200, url: String, text: String = "", error: String = ""
  ) {
    self.status = status
    self.http = http
    self.url = url
    self.text = text
    self.error = error
  }

  /// Whether the answer is a good one (2xx).
  package var isGood: Bool { status == 0 && (200..<300).contains(http) }

  /// Whether nothing listens on the port.
  package var isRefused: Bool { status == 7 }
  /// Whether no whole answer came in time.
  package var isTimedOut: Bool { status == 28 }
  /// Whether `curl` itself failed; the statuses listed speak of the server (libcurl-errors(3)).
  package var isLocalFailure: Bool {
    ![0, 6, 7, 8, 18, 22, 28, 35, 47, 51, 52, 55, 56, 60, 63].contains(status)
  }

  /// What was seen, for messages: `HTTP 503`, or why there was no answer.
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
