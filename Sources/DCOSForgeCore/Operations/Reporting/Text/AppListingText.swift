import ForgeSupport

/// The table of the workloads.
struct AppListingText: Sendable {
  let lines: [String]

  init(_ apps: [AppRecord]) {
    var table = Table(
      header: ["APP", "KIND", "RUNNING", "HEALTHY", "WAITING"], rightAligned: 2..<4)
    for app in apps {
      let waiting = [app.waiting > 0 ? "\(app.waiting)" : nil, app.reason?.printable]
      table.add([
        app.id, app.kind, "\(app.running) of \(app.instances)",
        app.healthy.map { "\($0) of \(app.instances)" } ?? "-",
        waiting.compactMap(\.self).joined(separator: ": "),
      ])
    }
    lines = apps.isEmpty ? ["There are no apps, pods or jobs."] : table.lines
  }
}
