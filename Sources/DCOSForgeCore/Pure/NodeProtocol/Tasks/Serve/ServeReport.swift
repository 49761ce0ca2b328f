package import ForgeModel

/// The state of the nginx container on the bootstrap node.
package struct ServeReport: Hashable, Sendable {
  /// The reason why the container was recreated, or nil if it was already serving correctly.
  package var reason: String?
  package var files: ServedFiles

  package struct Record: Codable, Hashable, Sendable {
    static let kind = "serving"

    /// The outcome: `unchanged` or `started` on success, and `nothing`, `incomplete`, `no-image`,
    /// `no-container` or `no-answer` on failure.
    package var state: String
    /// The reason why the container was started, or what went wrong.
    package var detail: String
    /// The ``ServedFiles/listing`` of `genconf/serve`.
    package var digests: String

    package init(state: String, detail: String = "", digests: String = "") {
      self.state = state
      self.detail = detail
      self.digests = digests
    }
  }

  package var changed: Bool { reason != nil }

  /// Throws unless `dcos_install.sh` is served.
  package init(_ report: NodeReport, _ serving: NginxSettings, on node: NodeName)
    throws(ForgeError)
  {
    let record: Record = try report.record(Record.kind)
    switch record.state {
    case "unchanged": reason = nil
    case "started": reason = record.detail
    default:
      throw Self.failure(record, serving, on: node)
    }
    guard let files = ServedFiles(listing: record.digests), files.coversPackages else {
      throw ForgeError(
        .step, "\(report.action) returned no checksums", on: node.description,
        disposition: .retry)
    }
    self.files = files
  }

  package static func text(_ record: Record) -> String {
    NodeReport.line(Record.kind, record) + NodeReport.end
  }

  private static func failure(
    _ record: Record, _ serving: NginxSettings, on node: NodeName
  ) -> ForgeError {
    let busy =
      record.detail.contains("already in use") || record.detail.contains("already allocated")
    let (summary, remedy): (String, Remedy) =
      switch record.state {
      case "nothing":
        ("no generated DC/OS files to serve", .run("up", to: "regenerate genconf/serve"))
      case "incomplete":
        (
          "genconf/serve lacks a file of the installation",
          .run(
            .exec(["rm", "/var/lib/dcosforge/generated"], on: node),
            to: "have the next run generate the files again")
        )
      case "no-image":
        (
          "image \(serving.image) is not available",
          serving.archive == nil
            ? .edit(
              "set dcos.nginx.archive to a `docker save` archive of the image, "
                + "or let the node reach a registry")
            : .external(
              .provideFile, "the archive must contain \(serving.image)",
              command: .local(["docker", "save", "-o", "FILE", serving.image]))
        )
      case "no-container" where busy:
        (
          "port \(serving.port) is already in use",
          .external(.fixNode, "stop the process that listens on it, or choose another dcos.port")
        )
      case "no-container": ("the container did not start", .readLogs(of: "docker", on: node))
      default:
        (
          "the container does not serve dcos_install.sh",
          record.detail.contains("403")
            ? .run(
              .exec(["chmod", "-R", "a+rX", serving.directory + "/genconf/serve"], on: node),
              to: "the files must be world-readable")
            : .readLogs(of: "serve", on: node)
        )
      }
    return ForgeError(
      .step, summary, on: node.description, observed: record.detail, next: [remedy],
      disposition: record.state == "no-answer" ? .retry : .afterFix)
  }
}
