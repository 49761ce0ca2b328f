import ForgeDCOS
package import ForgeModel
package import ForgeNodeProtocol
import ForgeSupport

package struct ExportResult: PrintedResult {
  private let spec: ClusterSpec
  private let definitions: Definitions
  private let directory: String

  package init(_ spec: ClusterSpec, _ definitions: Definitions, directory: String) {
    self.spec = spec
    self.definitions = definitions
    self.directory = directory
  }

  package var record: ExportRecord { ExportRecord(spec, definitions, directory: directory) }

  package var lines: [String] {
    let counts = Definition.Kind.allCases.filter { definitions.failures[$0] == nil }.map { kind in
      definitions.all.filter { $0.kind == kind }.count.of(kind.rawValue)
    }
    return ["Exported \(counts.joined(separator: ", ")) to \(directory)."] + hosts + packages
  }

  private var hosts: [String] {
    var table = Table(header: ["KIND", "ID", "HOST", "STATUS"])
    for definition in definitions.all {
      for host in definition.vendorHosts {
        let status = host.isKnownGone ? "gone since 2023" : "probably gone"
        table.add([definition.kind.rawValue, definition.id.printable, host.rawValue, status])
      }
    }
    let rows = table.lines
    guard rows.count > 1 else {
      return definitions.failures.isEmpty
        ? ["No exported definition uses Mesosphere's servers."] : []
    }
    return ["", "Downloads from Mesosphere's servers will fail at the next restart:"] + rows
      + ["Copy the files from a running task's sandbox to your own server, and change the URLs."]
  }

  private var packages: [String] {
    var table = Table(header: ["ID", "PACKAGE"])
    for definition in definitions.all {
      if let name = definition.packageName { table.add([definition.id.printable, name.printable]) }
    }
    let rows = table.lines
    guard rows.count > 1 else { return [] }
    let advice =
      "Cosmos's default catalog, \(VendorHost.catalog.rawValue), is gone: "
      + "reinstalling these needs another repository."
    return ["", "Installed from packages, whose data is not exported:"] + rows + [advice]
  }
}
