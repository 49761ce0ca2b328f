package import ForgeModel
import ForgeSupport

/// The script at the start of a `dcos_generate_config.sh` that is rebuilt from a node's packages.
///
/// A line `#EOF#` follows it, then a tar archive of `SHA256SUMS` and `packages/NAME/ID.tar.xz`. The
/// script needs root, but no Docker: it extracts to `dcos-genconf.ID/` and runs the generator in a
/// mount namespace. Nodes record it as `installer recovered-DIGEST`, which on masters and agents
/// matches any installer of the same version.
package struct RecoveredInstaller: Sendable {
  /// The text with which every recovered installer starts.
  private static let marker = "#!/bin/bash\n# Recovered installer, format 1, of DC/OS "

  /// The package with DC/OS's configuration generator and pkgpanda.
  private static let generator = "dcos-image"

  package let build: DCOSBuild
  /// The packages of the bootstrap archive: the generator and all its dependencies.
  private var core: [ComparedPackage] = []

  package init(
    _ build: DCOSBuild, _ packages: [ComparedPackage], on node: NodeName
  ) throws(ForgeError) {
    self.build = build
    var wanted = [Self.generator]
    while let name = wanted.popLast() {
      guard !core.contains(where: { $0.id.name == name }) else { continue }
      guard let package = packages.first(where: { $0.id.name == name }) else {
        throw ForgeError(
          .refused, "the package \(name.shortened(to: 80)) is missing", on: node.description,
          observed: "DC/OS's generator needs it, but the node's configuration does not list it",
          next: [.external(.changeArguments, "choose another node with --node")],
          disposition: .final)
      }
      core.append(package)
      wanted += (package.info.requires ?? []).map(\.name)
    }
  }

  /// Returns the DC/OS version of a recovered installer, or nil for any other file.
  package static func version(ofFile head: [UInt8]) -> DCOSVersion? {
    guard head.starts(with: marker.utf8) else { return nil }
    let text = head.dropFirst(marker.utf8.count).prefix { $0 != 0x0A }
    return DCOSVersion(String(decoding: text, as: UTF8.self))
  }

  /// Returns the script, up to and including the line `#EOF#`. `payload` is the checksum of the
  /// `SHA256SUMS` file in the archive that follows the script.
  package func script(origin: String, payload: SHA256Sum) -> String {
    // The environment is rebuilt like env_header in pkgpanda/__init__.py, because the node's own
    // file may have the operator's additions.
    let environment =
      ["LD_LIBRARY_PATH=/opt/mesosphere/lib", "PATH=/opt/mesosphere/bin:/usr/bin:/bin:/sbin"]
      + core.flatMap { ($0.info.environment ?? [:]).map { "\($0)=\($1)" } }.sorted()
    let values: ScriptVariables = [
      "commit": build.commit, "bootstrap_id": build.bootstrapID, "payload": payload,
      "packages": build.packages.map(\.description), "core": core.map(\.id.description).sorted(),
      "environment": environment,
    ]
    return Self.marker + """
      \(build.version)
      # This takes the place of dcos_generate_config.sh, but is not the vendor's file:
      # \(origin.printable).
      # It holds that node's packages, and nothing of its configuration.

      \(values.text)
      \(NodeScript.file("recovered-installer.sh"))#EOF#

      """
  }
}
