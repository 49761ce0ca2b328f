package import ForgeModel
import ForgeSupport
import FoundationEssentials

extension NodeScript {
  /// Waits an hour at most; the caller's own limit is shorter.
  static var awaitCloudInit: NodeScript {
    NodeScript(
      [("cloud_init_limit", .text("3600"))],
      files: [
        PackageResources.capture_sh, PackageResources.survey_sh,
        PackageResources.await_cloud_init_sh,
      ])
  }
}

/// What ``NodeTask/awaitCloudInit`` printed once cloud-init has ended.
///
/// A node needs its address, host key, login, name and disk size from cloud-init. The SSH
/// connection that brought this report proves the first three.
package struct CloudInitReport: Sendable {
  /// What failed without harm to the node.
  package private(set) var warnings: [String] = []

  /// How cloud-init ended (`cloudInit`): `done`, or `absent` or `disabled` where it does not run.
  private struct Record: Codable, Hashable {
    static let kind = "cloudInit"

    var state: String
    /// The texts of `result.json` and `status.json`.
    var result: String?
    var status: String?
    var hostname: String?
    var rootBytes: InRange<NodeNumbers.Size>?
  }

  /// The envelope of both files: cloudinit/cmd/main.py, `status_wrapper`.
  private struct File<Content: Decodable>: Decodable { var v1: Content }

  /// `result.json`, or a stage of `status.json`, whose other values are no objects.
  private struct Problems: Decodable {
    var errors: [String] = []
    /// By log level; from 23.4 on they make `cloud-init status` exit with 2.
    var recoverable: [String: [String]] = [:]

    enum CodingKeys: String, CodingKey {
      case errors
      case recoverable = "recoverable_errors"
    }

    init(from decoder: any Decoder) {
      guard let values = try? decoder.container(keyedBy: CodingKeys.self) else { return }
      errors = (try? values.decode([String].self, forKey: .errors)) ?? []
      recoverable = (try? values.decode([String: [String]].self, forKey: .recoverable)) ?? [:]
    }
  }

  private static let nameModules = ["set_hostname", "update_hostname"]
  private static let diskModules = ["growpart", "resizefs"]
  /// The most warnings of one node.
  private static let warningLimit = 5

  /// Reads the output.
  ///
  /// Throws category `step` when the output is torn, or a module failed and left the node without
  /// its name or its disk size.
  package init(_ result: CommandResult, on node: NodeSpec) throws(ForgeError) {
    let record: Record
    do throws(ForgeError) {
      let action = "waiting for cloud-init"
      let name = node.name.description
      record = try NodeReport(result, of: action, on: name).record(
        Record.kind, of: action, on: name)
    } catch {
      var error = error
      error.code = .cloudInit
      throw error
    }
    let errors = Self.read(Problems.self, record.result)?.errors ?? []
    // An existing machine's cloud-init does not work for us.
    if node.existing == nil { try checkNeeds(of: node, record, errors) }
    warnings += errors.map { error in
      Self.module(of: error).map { "cloud-init module \($0) failed: \(Self.reason(of: error))" }
        ?? "cloud-init: \(Self.line(error))"
    }
    let modules = errors.compactMap(Self.module).flatMap { [$0, $0.replacing("_", with: "-")] }
    let stages = Self.read([String: Problems].self, record.status) ?? [:]
    let recoverable = Set(stages.values.flatMap { $0.recoverable.values.joined() }.map(Self.line))
    warnings += recoverable.filter { line in !modules.contains { line.contains($0) } }.sorted()
      .map { "cloud-init: recoverable error: \($0)" }
    warnings = Array(warnings.prefix(Self.warningLimit))
  }

  private mutating func checkNeeds(
    of node: NodeSpec, _ record: Record, _ errors: [String]
  ) throws(ForgeError) {
    func require(_ modules: [String], else problem: String) throws(ForgeError) {
      let failed = errors.filter { Self.module(of: $0).map(modules.contains) == true }
      guard !failed.isEmpty else { return }
      throw ForgeError(
        .step, "cloud-init failed: \(problem)", on: node.name.description,
        observed: failed.map(Self.line).joined(separator: "\n"),
        next: [
          .external(
            .fixNode,
            "see `dcosforge exec --node \(node.name) -- cloud-init status --long`; "
              + "fix it on the node or in the image, then run `dcosforge up` again")
        ],
        code: .cloudInit)
    }
    if let name = record.hostname, name.prefix(while: { $0 != "." }) != node.name.description {
      try require(Self.nameModules, else: "the hostname is \(Self.line(name))")
    }
    // Other partitions and the file system's own tables take far less than half.
    if let bytes = record.rootBytes?.wrappedValue, bytes > 0, bytes < node.size.disk.bytes / 2 {
      let problem =
        "the root file system spans only \(ByteCount(bytes: bytes).rounded) of the disk's "
        + node.size.disk.rounded
      try require(Self.diskModules, else: problem)
      warnings.append(problem + "; does the image have growpart?")
    }
  }

  private static func read<Content: Decodable>(_ type: Content.Type, _ text: String?) -> Content? {
    try? ForeignJSON.decode(File<Content>.self, from: Data((text ?? "").utf8)).v1
  }

  /// A module's error is a Python tuple: `('set-hostname', ProcessExecutionError(…))`, with `u'` in
  /// Python 2.
  private static func module(of error: String) -> String? {
    error.prefixMatch(of: /\(u?'([\w-]{1,40})',/).map { String($0.1).replacing("-", with: "_") }
  }

  private static func reason(of error: String) -> String {
    line(String(error.drop { $0 != " " }.dropFirst().dropLast()))
  }

  private static func line(_ text: String) -> String {
    ReportText.lines(ReportText.plain(text)).joined(separator: " ")
      .shortened(to: 200)
  }

  /// The output of a script that saw cloud-init end well.
  package static var text: String {
    NodeReport.line(Record.kind, Record(state: "done")) + NodeReport.end
  }
}
