package import ForgeModel
import ForgeSupport
import FoundationEssentials

/// The wait for cloud-init, for up to an hour, which is longer than the caller's timeout.
package struct CloudInitRequest: NodeTask {
  package static let name = "await-cloud-init"
  package var action: String { "waiting for cloud-init" }

  package let wanted: NodeSpec

  package init(for wanted: NodeSpec) { self.wanted = wanted }

  package var variables: ScriptVariables { ["cloud_init_limit": 3600] }

  package func report(of result: CommandResult, on node: NodeName) throws(ForgeError)
    -> CloudInitReport
  {
    do throws(ForgeError) {
      return try CloudInitReport(records(in: result, on: node), on: wanted)
    } catch {
      var error = error
      error.code = .cloudInit
      throw error
    }
  }
}

/// The result of cloud-init, which must set a node's address, host key, login, host name and disk
/// size. The SSH connection that delivered the report already verifies the first three.
package struct CloudInitReport: Sendable {
  /// The failures of cloud-init that did not harm the node.
  package private(set) var warnings: [String] = []

  /// The outcome of cloud-init: `done`, or `absent` or `disabled` where it does not run.
  private struct Record: Codable, Hashable {
    static let kind = "cloudInit"

    var state: String
    /// The contents of cloud-init's `result.json` and `status.json`.
    var result: String?
    var status: String?
    var hostname: String?
    var rootBytes: InRange<NodeNumbers.Size>?
  }

  /// The envelope of `result.json` and `status.json` (`status_wrapper` in cloudinit/cmd/main.py).
  private struct File<Content: Decodable>: Decodable { var v1: Content }

  /// The errors in `result.json`, or those of one boot stage in `status.json`. Decoding never
  /// fails, because `status.json` also has values that are not objects next to the stages.
  private struct Problems: Decodable {
    var errors: [String] = []
    /// The errors by log level that make `cloud-init status` exit with 2 since version 23.4.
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
  private static let warningLimit = 5

  /// Throws if a failed module left the node with the wrong host name or disk size.
  package init(_ report: NodeReport, on node: NodeSpec) throws(ForgeError) {
    let record: Record = try report.record(Record.kind)
    let errors = Self.read(Problems.self, record.result)?.errors ?? []
    // On a machine that dcosforge did not create, it did not configure cloud-init either, so
    // nothing is required of cloud-init.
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
            "fix it on the node or in the image, then run \(dcosforge: "up") again; details",
            command: .exec("cloud-init status --long", on: node.name))
        ],
        code: .cloudInit)
    }
    if let name = record.hostname, name.prefix(while: { $0 != "." }) != node.name.description {
      try require(Self.nameModules, else: "the hostname is \(Self.line(name))")
    }
    // A root file system of less than half the disk was not grown, because other partitions and
    // file system overhead take far less than half.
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

  /// Extracts the module name from an error, which is a Python tuple such as `('set-hostname',
  /// ProcessExecutionError(…))`. Python 2 prefixes the string with `u`.
  private static func module(of error: String) -> String? {
    error.prefixMatch(of: /\(u?'([\w-]{1,40})',/).map { String($0.1).replacing("-", with: "_") }
  }

  private static func reason(of error: String) -> String {
    line(String(error.drop { $0 != " " }.dropFirst().dropLast()))
  }

  private static func line(_ text: String) -> String {
    ReportText.lines(text.cleaned).joined(separator: " ")
      .shortened(to: 200)
  }

  package static var text: String {
    NodeReport.line(Record.kind, Record(state: "done")) + NodeReport.end
  }
}
