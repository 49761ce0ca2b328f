package import ForgeModel
import FoundationEssentials

/// One request to a master while dcosforge tests agents by running a small Marathon app on each of
/// them.
package struct TrialRequest: Hashable, Sendable {
  package enum Part: Hashable, Sendable {
    /// Checks whether the restore of a backup is pending, without launching any test apps.
    case check
    /// Creates a Marathon test app for each entry, which maps an app ID to an agent's host name,
    /// and lists all test apps. If `hasVolumes` is true (agents have persistent volumes) and
    /// Marathon has no apps, the master refuses because the restore of a backup may be pending.
    case launch([String: String], hasVolumes: Bool)
    /// Deletes the Marathon test apps with these IDs, and lists the remaining ones.
    case delete([String])
  }

  /// The dcosforge command that launched Marathon apps to test the agents. Its name is the first
  /// word of the run ID. `up` holds the cluster's lock, and also stands for `wipe`.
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

  /// The IDs of dcosforge's test apps start with this prefix. The apps are in Marathon's root
  /// group, because on DC/OS 2.2 a new group's role excludes public agents (`RoleSettings.scala`).
  package static let prefix = "/dcosforge-trial-"
  package static let label = "DCOSFORGE_TRIAL"
  /// The master deletes a dcosforge run's test apps after this long without a request from that
  /// run.
  package static let inactivityTimeout = Duration.seconds(30)
  /// The Mesos role of DC/OS's Marathon in every version (`packages/marathon`), for which public
  /// agents reserve their resources.
  static let role = "slave_public"
  static let cpus = 0.01
  /// Each test task uses this much memory, in MiB.
  static let memory = 32.0

  package var part: Part
  /// This identifies the dcosforge run that tests the agents. It has the form `COMMAND-TIME`, where
  /// the command is `up` or `diagnose` and the time is in milliseconds since 1970.
  package var run: String
  var master: IPv4Address

  package init(_ part: Part, run: String, at master: IPv4Address) {
    self.part = part
    self.run = run
    self.master = master
  }

  /// Returns whether a Mesos task belongs to one of dcosforge's test apps, judging by the app ID at
  /// the start of the task's ID.
  static func owns(task id: String) -> Bool {
    Origin.allCases.contains { "/\(id)".hasPrefix("\(Self.prefix)\($0.rawValue)-") }
  }

  var script: NodeScript {
    var name = "check"
    var items: [String] = []
    var checksApps = false
    switch part {
    case .check: break
    case .launch(let apps, let hasVolumes):
      name = "launch"
      checksApps = hasVolumes
      items = apps.map { definition($0.key, on: $0.value) }.sorted()
    case .delete(let ids):
      name = "delete"
      items = ids
    }
    return NodeScript(
      [
        ("part", .text(name)), ("url", .text("http://\(master):8080")), ("run", .text(run)),
        ("items", .list(items)), ("has_volumes", .text(checksApps ? "1" : "0")),
        ("silence", .text("\(Self.inactivityTimeout.components.seconds)")),
        ("archive", .text(RestoreRequest.archivePath)),
      ], files: [PackageResources.capture_sh, PackageResources.trial_sh])
  }

  private func definition(_ id: String, on hostname: String) -> String {
    let app = Definition(
      id: id, constraints: [["hostname", "CLUSTER", hostname]], labels: [Self.label: run])
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    return (try? encoder.encode(app)).map { String(decoding: $0, as: UTF8.self) } ?? ""
  }
}
