import ForgeModel

/// The result of a node's download of `dcos_install.sh`.
package struct FetchedInstaller: Codable, Hashable, Sendable {
  static let kind = "installer"

  /// The exit status of `curl`.
  @InRange<NodeNumbers.ExitStatus> package var status: Int
  @InRange<NodeNumbers.HTTPStatus> package var http: Int
  package var url: String
  package var error: String
  /// The file's SHA-256, or empty if nothing was downloaded.
  package var sum: String

  package init(url: String, sum: String, status: Int = 0, http: Int = 200, error: String = "") {
    self.status = status
    self.http = http
    self.url = url
    self.error = error
    self.sum = sum
  }

  /// Throws unless the download matches the bootstrap node's `dcos_install.sh`. The node scripts
  /// never run an installer that does not match.
  func check(_ installation: Installation, on node: NodeName) throws(ForgeError) {
    let reading = HTTPResult(status: status, http: http, url: url, error: error)
    guard reading.isGood else {
      throw ForgeError(
        .step, "could not fetch dcos_install.sh", on: node.description,
        observed: "\(url): \(reading.observation)",
        next: [
          .external(
            .fixNode, "check that the dcosforge-serve container is running on the bootstrap node")
        ],
        disposition: .retry, code: .installationNotServed)
    }
    let came = SHA256Sum(sum)
    guard came == installation.files.installer else {
      throw ForgeError(
        .step, "dcos_install.sh checksum mismatch; the script was not run",
        on: node.description,
        observed: "\(url) returned SHA-256 \(came?.description ?? "unknown"), "
          + "the bootstrap node has \(installation.files.installer)",
        next: [
          .external(
            .fixNode,
            "the file was modified in transit or on the bootstrap node: "
              + "check which server responds at that address, then run \(dcosforge: "up") again")
        ])
    }
  }
}
