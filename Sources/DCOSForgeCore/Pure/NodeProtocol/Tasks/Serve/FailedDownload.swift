import ForgeModel

/// A served file that a node could not download, or that differs from its checksum.
struct FailedDownload: Decodable {
  private static let kind = "failed-download"

  var path: String
  var isAltered: Bool
  var error: String

  /// Throws if the report has such a record.
  static func check(_ report: NodeReport, on node: NodeName) throws(ForgeError) {
    guard let failure = report.records(kind, as: Self.self).first else { return }
    let path = ReportText.tail(failure.path, lines: 1)
    guard failure.isAltered else {
      throw ForgeError(
        .step, "could not fetch a file from the bootstrap node", on: node.description,
        observed: "\(path): \(ReportText.tail(failure.error, lines: 2))",
        next: [
          .external(
            .fixNode, "check the web server on the bootstrap node, and the free space in /var/lib")
        ],
        disposition: .retry, code: .installationNotServed)
    }
    throw ForgeError(
      .step, "checksum mismatch in a file from the bootstrap node; it was not used",
      on: node.description, observed: path,
      next: [
        .external(
          .fixNode,
          "check which server responds at that address; if the file has changed in genconf/serve, "
            + "delete it and /var/lib/dcosforge/generated there; then run \(dcosforge: "up") again")
      ])
  }
}
