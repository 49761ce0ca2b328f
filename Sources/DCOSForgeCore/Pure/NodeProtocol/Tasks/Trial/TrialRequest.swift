package import ForgeModel
import FoundationEssentials

/// One round of a trial, which runs a Marathon app on each of some agents.
package struct TrialRequest: Hashable, Sendable {
  package enum Part: Hashable, Sendable {
    /// Only looks for a pending restore.
    case check
    /// Creates apps, given as hostnames by app ID, and lists all trial apps.
    case launch([String: String], hasVolumes: Bool)
    /// Deletes the apps with these IDs, and lists the remaining ones.
    case delete([String])
  }

  /// The first word of a run; `up` holds the cluster's lock, and also stands for `wipe`.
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
    var acceptedResourceRoles = ["*", "slave_public"]
    var backoffSeconds = 60
  }

  /// In the root group: on DC/OS 2.2 a new group's role excludes public agents
  /// (`RoleSettings.scala`).
  package static let prefix = "/dcosforge-trial-"
  package static let label = "DCOSFORGE_TRIAL"
  /// After so long without a round, the master deletes the run's apps.
  package static let silence = Duration.seconds(30)
  static let cpus = 0.01
  /// In MiB.
  static let memory = 32.0

  package var part: Part
  /// `ORIGIN-TIME`, in Unix milliseconds.
  package var run: String
  var master: IPv4Address

  package init(_ part: Part, run: String, at master: IPv4Address) {
    self.part = part
    self.run = run
    self.master = master
  }

  /// A Mesos task's ID begins with that of its app.
  static func owns(task id: String) -> Bool {
    Origin.allCases.contains { "/\(id)".hasPrefix("\(Self.prefix)\($0.rawValue)-") }
  }

  var script: NodeScript {
    var name = "check"
    var items = [String]()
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
        ("silence", .text("\(Self.silence.components.seconds)")),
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
