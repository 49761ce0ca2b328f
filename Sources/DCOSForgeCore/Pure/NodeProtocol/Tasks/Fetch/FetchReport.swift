package import ForgeModel
import ForgeSupport

/// The result of a node's test download from the bootstrap URL.
package struct FetchReport: Hashable, Sendable {
  package var installerBytes: Int64
  /// The content of `bootstrap.latest`.
  package var bootstrapID: String
  /// The size of the bootstrap archive, if the server reported it.
  package var archiveBytes: Int64?
  /// The speed of downloading the start of the bootstrap archive.
  package var bytesPerSecond: Double

  /// The speed below which dcos-download aborts a transfer.
  package static let minimumBytesPerSecond = 100_000.0

  package struct Record: Codable, Hashable, Sendable {
    static let kind = "served"

    /// What was requested: `script` (`dcos_install.sh`), `latest` (`bootstrap.latest`), `archive`
    /// (the bootstrap archive's HTTP headers) or `sample` (the start of that archive).
    package var name: String
    /// The path, relative to the bootstrap URL.
    package var path: String
    @InRange<NodeNumbers.Size> package var bytes: Int64
    /// The exit status of `curl`.
    @InRange<NodeNumbers.ExitStatus> package var status: Int
    @InRange<NodeNumbers.HTTPStatus> package var http: Int
    @InRange<NodeNumbers.Seconds> package var seconds: Double
    /// The response body for `latest`, and the HTTP headers for `archive`.
    package var text: String
    package var error: String
    package var url: String

    package init(
      name: String, path: String, bytes: Int64, status: Int = 0, http: Int = 200,
      seconds: Double = 0.01, text: String = "", error: String = "", url: String = ""
    ) {
      self.name = name
      self.path = path
      self.bytes = bytes
      self.status = status
      self.http = http
      self.seconds = seconds
      self.text = text
      self.error = error
      self.url = url
    }

    var reading: HTTPResult {
      HTTPResult(status: status, http: http, url: url, error: error)
    }
  }

  /// The bootstrap URLs that are hardcoded in `dcos_install.sh`.
  package struct URLsRecord: Codable, Hashable, Sendable {
    static let kind = "burnt"

    /// The URLs, one per line, each with the bootstrap archive's file name.
    package var text: String

    package init(text: String) { self.text = text }
  }

  /// Throws if a file is missing, is not what DC/OS expects, or downloads too slowly.
  package init(_ report: NodeReport, url: String, on node: NodeName) throws(ForgeError) {
    var files: [String: Record] = [:]
    for file in report.records(Record.kind, as: Record.self) { files[file.name] = file }
    func file(_ name: String) throws(ForgeError) -> Record {
      guard let file = files[name] else {
        throw ForgeError(
          .step, "\(report.action) returned no \(name) record", on: node.description,
          disposition: .retry)
      }
      guard file.reading.isGood else { throw Self.missing(file, url: url, on: node) }
      return file
    }
    let script = try file("script")
    let burnt: URLsRecord = try report.record(URLsRecord.kind)
    let latest = try file("latest")
    let archive = try file("archive")
    let sample = try file("sample")

    let urls = ReportText.lines(burnt.text)
    if let other = urls.first(where: { !$0.hasPrefix("\(url)/bootstrap/") }) {
      throw ForgeError(
        .step, "dcos_install.sh was generated for a different bootstrap_url", on: node.description,
        observed: "\(ArtifactSource(String(other)).place), not \(ArtifactSource(url).place)",
        next: [
          .edit(
            "set bootstrap_url to \(ArtifactSource(url).place) in the DC/OS configuration and run "
              + "\(dcosforge: "up") again")
        ],
        code: .installationNotServed)
    }
    installerBytes = script.bytes
    bootstrapID = latest.text.trimmed
    archiveBytes = Self.contentLength(archive.text)
    bytesPerSecond = Double(sample.bytes) / max(sample.seconds, 0.001)
    // The speed is judged only if at least 512 KiB were downloaded, because a shorter transfer
    // cannot measure it.
    if sample.bytes >= 1 << 19, bytesPerSecond < Self.minimumBytesPerSecond {
      throw ForgeError(
        .step, "the bootstrap node is too slow", on: node.description,
        observed: "\(Int(bytesPerSecond / 1000)) kB/s",
        next: [
          .external(
            .fixNode, "DC/OS aborts below 100 kB/s; check the network and bootstrap node load")
        ],
        disposition: .retry, code: .installationNotServed)
    }
  }

  package static func text(_ files: [Record], _ urls: URLsRecord) -> String {
    files.map { NodeReport.line(Record.kind, $0) }.joined()
      + NodeReport.line(URLsRecord.kind, urls) + NodeReport.end
  }

  package var summary: String {
    "dcos_install.sh \(installerBytes) bytes, bootstrap \(bootstrapID)"
      + (archiveBytes.map { " \($0) bytes" } ?? "") + ", \(Int(bytesPerSecond / 1000)) kB/s"
  }

  private static func missing(_ file: Record, url: String, on node: NodeName) -> ForgeError {
    let unanswered = file.http == 0
    let remedy: Remedy =
      switch file.http {
      case 0:
        .external(
          .fixNode, "check that the dcosforge-serve container is running and no firewall blocks it")
      case 403: .external(.fixNode, "make the files in genconf/serve world-readable")
      case 404 where file.name == "script":
        .external(
          .fixNode,
          "the URL must serve the root of genconf/serve; "
            + "recreate the container if that directory was replaced")
      case 404:
        .run("up", to: "genconf/serve is incomplete: remove it on the bootstrap node, then run")
      default: .run("logs --role bootstrap --component serve", to: "find the cause")
      }
    return ForgeError(
      .step, "could not fetch \(ArtifactSource(url).place)\(file.path)", on: node.description,
      observed: file.reading.observation, next: [remedy],
      disposition: unanswered ? .retry : .afterFix, code: .installationNotServed)
  }

  private static func contentLength(_ header: String) -> Int64? {
    for line in ReportText.lines(header) {
      let parts = line.split(separator: ":", maxSplits: 1)
      guard parts.count == 2, parts[0].lowercased() == "content-length" else { continue }
      return NodeNumbers.Size.read(parts[1].trimmed)
    }
    return nil
  }
}
