package import ForgeNodeProtocol
import ForgeSupport

/// The table of Marathon's apps and pods.
package struct AppListingText: Sendable {
  package let lines: [String]

  package init(_ apps: [MarathonApp]) {
    var table = Table(
      header: ["APP", "KIND", "RUNNING", "HEALTHY", "WAITING"], rightAligned: 2..<4)
    for app in apps.map(AppRecord.init) {
      let waiting = "\(app.waiting)" + (app.reason.map { ": \($0.printable)" } ?? "")
      table.add([
        app.id, app.kind, "\(app.running) of \(app.instances)",
        app.healthy.map { "\($0) of \(app.instances)" } ?? "-", app.waiting > 0 ? waiting : "",
      ])
    }
    lines = apps.isEmpty ? ["Marathon has no apps or pods."] : table.lines
  }
}
