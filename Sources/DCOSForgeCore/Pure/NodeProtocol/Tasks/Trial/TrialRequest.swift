package import ForgeModel
import ForgeSupport

/// One request to a master during a trial, which runs a small Marathon app on each agent.
package struct TrialRequest: Hashable, Sendable {
  package enum Part: Hashable, Sendable {
    /// A check whether the restore of a backup is pending, which launches nothing.
    case check
    /// The launch of one app per entry, which maps an app ID to an agent's host name, followed by a
    /// listing. It is refused if agents have persistent volumes but Marathon has no apps, as a
    /// restore may be pending.
    case launch([String: String], hasVolumes: Bool)
    /// The deletion of the apps with these IDs, followed by a listing.
    case delete([String])
  }

  /// The command that launched a trial, whose name starts the run ID. `up` also stands for `wipe`,
  /// and its trials run while the command holds the lease.
  package enum Origin: String, CaseIterable, Sendable {
    case up, diagnose
  }

  private struct Definition: Encodable {
    var id: String
    var constraints: [[String]]
    var labels: [String: String]
    var cmd = "sleep 3600"
    var cpus = TrialRequest.cpus
    var mem = TrialRequest.memory
    var instances = 1
    var portDefinitions: [Int] = []
    var acceptedResourceRoles = ["*", TrialRequest.role]
    var backoffSeconds = 60
  }

  /// The start of the trial's app IDs. The apps are in Marathon's root group, because on DC/OS 2.2
  /// a new group's role excludes public agents (`RoleSettings.scala`).
  package static let prefix = "/dcosforge-trial-"
  package static let label = "DCOSFORGE_TRIAL"
  /// The time without a request from a run after which the master deletes that run's apps.
  package static let inactivityTimeout = Duration.seconds(30)
  /// The Mesos role of DC/OS's Marathon in every version (`packages/marathon`), for which public
  /// agents reserve their resources.
  static let role = "slave_public"
  static let cpus = 0.01
  /// The memory of each trial task, in MiB.
  static let memory = 32.0

  package var part: Part
  /// The run ID, such as `up-1714566600000`: the command, and its time in milliseconds since 1970.
  package var run: String
  var master: IPv4Address

  package init(_ part: Part, run: String, at master: IPv4Address) {
    self.part = part
    self.run = run
    self.master = master
  }

  /// Returns whether a Mesos task is a trial task, judging by the app ID that starts its ID.
  static func owns(task id: String) -> Bool {
    Origin.allCases.contains { "/\(id)".hasPrefix("\(Self.prefix)\($0.rawValue)-") }
  }

  /// Returns an app that fits any kind of agent. Marathon keeps agents with GPUs from apps without
  /// that label, and other regions from apps without a constraint on `@region`
  /// (`ResourceMatcher.scala`). Every agent meets this one, even without a region.
  func definition(_ id: String, on hostname: String) -> String {
    let app = Definition(
      id: id, constraints: [["hostname", "CLUSTER", hostname], ["@region", "UNLIKE", "^$"]],
      labels: [Self.label: run, "GPU_SCHEDULING_BEHAVIOR": "unrestricted"])
    return (try? app.lineJSON()) ?? ""
  }
}

extension TrialRequest: NodeTask {
  package typealias Report = TrialReport
  package static let name = "trial"
  package var action: String { "running the trial task" }
  package var outputLimit: Int { NodeReport.largeLimit }

  package var variables: ScriptVariables {
    let (name, items, checksApps): (String, [String], Bool) =
      switch part {
      case .check: ("check", [], false)
      case .launch(let apps, let hasVolumes):
        ("launch", apps.map { definition($0.key, on: $0.value) }.sorted(), hasVolumes)
      case .delete(let ids): ("delete", ids, false)
      }
    return [
      "part": name, "url": "http://\(master):8080", "run": run, "items": items,
      "has_volumes": checksApps, "silence": Self.inactivityTimeout.components.seconds,
      "archive": RestoreRequest.archivePath,
    ]
  }
}
