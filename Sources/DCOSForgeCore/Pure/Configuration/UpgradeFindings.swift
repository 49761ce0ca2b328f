import ForgeDCOS
package import ForgeModel

/// The errors and warnings for an upgrade from the installed DC/OS version to the requested one.
package struct UpgradeFindings: Sendable {
  package let installed: DCOSVersion
  package let wanted: DCOSVersion

  package init(from installed: DCOSVersion, to wanted: DCOSVersion) {
    self.installed = installed
    self.wanted = wanted
  }

  package var summary: String {
    if installed == wanted { return "DC/OS stays at \(wanted); only its configuration changes" }
    let isDocumented = UpgradePaths.isDocumented(from: installed, to: wanted)
    return "DC/OS \(installed) → \(wanted): \(isDocumented ? "" : "not ")a documented upgrade"
  }

  /// Returns the findings, all located at `place`. An error means that `up` refuses by default.
  package func findings(at place: SourcePosition?) -> [Finding] {
    if let reason = UpgradePaths.refusal(from: installed, to: wanted) {
      return [
        Finding(
          id: "refused-upgrade", "cannot upgrade DC/OS \(installed) to \(wanted): \(reason)",
          at: place)
      ]
    }
    guard !UpgradePaths.isDocumented(from: installed, to: wanted) else {
      return warnings([installed, wanted], at: place)
    }
    let path = UpgradePaths.path(from: installed, to: wanted)
    return [
      Finding(
        id: "undocumented-upgrade",
        "DC/OS documents no direct upgrade from \(installed) to \(wanted)",
        hint: path.map(hint) ?? (installed > wanted ? Self.downgradeHint : Self.noPathHint),
        at: place)
    ] + warnings(path ?? [installed, wanted], at: place)
  }

  private func hint(_ path: [DCOSVersion]) -> String {
    let steps = path.map(\.description).joined(separator: " → ")
    let avoided = UpgradePaths.avoided(from: installed, to: wanted).map(\.description)
    return "shortest documented upgrade path: \(steps)"
      + (avoided.isEmpty ? "" : "; versions to avoid: \(avoided.joined(separator: ", "))")
  }

  private static let downgradeHint =
    "downgrades are not supported: restore a snapshot, or rebuild the cluster; "
    + "see the upgrading guide (`man dcosforge`)"
  private static var noPathHint: String {
    "no documented upgrade path reaches this version; \(dcosforge: "up --accept-risk") "
      + "upgrades anyway"
  }

  private func warnings(_ path: [DCOSVersion], at place: SourcePosition?) -> [Finding] {
    zip(path, path.dropFirst()).flatMap { from, to in
      UpgradePaths.warnings(from: from, to: to).map {
        Finding(id: "upgrade-warning", severity: .warning, "\(from) → \(to): \($0)", at: place)
      }
    }
  }
}
