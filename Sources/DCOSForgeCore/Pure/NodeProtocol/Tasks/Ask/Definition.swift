package import ForgeDCOS
import ForgeModel
package import ForgeSupport

/// A Marathon or Metronome definition, in the form that the `dcos` CLI's `add` commands accept.
package struct Definition: Hashable, Sendable {
  package enum Kind: String, CaseIterable, Sendable {
    case app, pod, group, job

    /// The plural, which also names the kind's directory in an export.
    package var plural: String { rawValue + "s" }

    /// The fields of a GET response that are not part of the definition, from Marathon's
    /// `app.raml`, `pod.raml` and `group.raml`, and Metronome's `jobspec.schema.json`. Marathon 1.6
    /// and later do not return `ports`, `uris` or `ipAddress`, which would conflict with the fields
    /// that replace them.
    fileprivate var readOnly: Set<String> {
      switch self {
      case .app:
        [
          "version", "versionInfo", "deployments", "tasks", "tasksStaged", "tasksRunning",
          "tasksHealthy", "tasksUnhealthy", "taskStats", "tasksStats", "lastTaskFailure",
          "readinessCheckResults",
        ]
      case .pod: ["version"]
      // A group's members are exported to their own files, and Marathon would treat a version as a
      // rollback request.
      case .group: ["version", "apps", "pods", "groups"]
      case .job: ["activeRuns", "history", "historySummary"]
      }
    }
  }

  package let kind: Kind
  package let id: String
  package let content: JSONValue

  init?(_ kind: Kind, response: JSONValue) {
    guard let id = response["id"]?.text else { return nil }
    self.kind = kind
    self.id = id
    guard kind == .job, let schedules = response["schedules"]?.items else {
      content = response.removing(kind.readOnly)
      return
    }
    let job = response.removing(kind.readOnly.union(["schedules"]))
    let kept = JSONValue.array(schedules.map { $0.removing(["nextRunAt"]) })
    // A job without schedules gets no `schedules` field, because the Python CLI's `dcos job add`
    // fails on an empty list.
    content =
      schedules.isEmpty ? job : job.adding([JSONValue.Member(name: "schedules", value: kept)])
  }

  /// The file in an export, such as `apps/prod_web.json` for `/prod/web`. Valid IDs contain no
  /// underscore, so the names cannot collide. An ID that is invalid or too long for a file name is
  /// replaced by an underscore and its SHA-256.
  package var path: String {
    let prefix = kind == .job ? "" : "/"
    let rest = id.utf8.dropFirst(prefix.utf8.count)
    let isPlain =
      id.utf8.starts(with: prefix.utf8) && rest.count <= 200
      && rest.allSatisfy { Self.idBytes.contains($0) }
    guard isPlain, let first = rest.first, !"./-".utf8.contains(first) else {
      return "\(kind.plural)/_\(SHA256Sum(hashing: Array(id.utf8))).json"
    }
    let name = String(decoding: rest, as: UTF8.self).replacing("/", with: "_")
    return "\(kind.plural)/\(name).json"
  }

  private static let idBytes = Set("abcdefghijklmnopqrstuvwxyz0123456789./-".utf8)

  /// An app's or pod's number of replicas and the persistent volumes of each, if it has any.
  package var persistentVolumes: (replicas: Int, each: Int)? {
    let volumes = (kind == .pod ? content["volumes"] : content["container"]?["volumes"])?.items
    let count = volumes?.count { $0["persistent"] != nil } ?? 0
    let replicas = kind == .pod ? content["scaling"]?["instances"] : content["instances"]
    guard count > 0, case .integer(let number) = replicas ?? .integer(1) else { return nil }
    return (Int(clamping: number), count)
  }

  var isTrial: Bool {
    id.hasPrefix(TrialRequest.prefix) && content["labels"]?[TrialRequest.label] != nil
  }

  /// The name and version of the package, if any, from which Cosmos installed the definition.
  package var packageName: String? {
    guard let labels = content["labels"], let name = labels["DCOS_PACKAGE_NAME"]?.text else {
      return nil
    }
    guard let version = labels["DCOS_PACKAGE_VERSION"]?.text else { return name }
    return "\(name) \(version)"
  }

  /// The hosts of DC/OS's vendor that the definition refers to. More than `fetch` is searched,
  /// because SDK schedulers keep their tasks' URIs in environment variables.
  package var vendorHosts: [VendorHost] {
    let texts = content.removing(["id", "labels", "description"]).texts
    let named = Set(texts.flatMap { VendorHost.named(in: $0) })
    return VendorHost.allCases.filter { named.contains($0) }
  }
}

extension JSONValue {
  subscript(name: String) -> JSONValue? { members.first(where: { $0.name == name })?.value }

  var items: [JSONValue]? {
    if case .array(let items) = self { items } else { nil }
  }

  var text: String? {
    if case .string(let text) = self { text } else { nil }
  }

  fileprivate var texts: [String] {
    if let text { return [text] }
    let children: [JSONValue] = items ?? members.map(\.value)
    return children.flatMap { $0.texts }
  }

  fileprivate func removing(_ names: Set<String>) -> JSONValue {
    guard case .object(let members) = self else { return self }
    let kept: [Member] = members.filter { !names.contains($0.name) }
    return .object(kept)
  }
}
