import CTerminal
import ForgeConfiguration
import ForgeLibvirt
import ForgeModel
import ForgeSSH
import ForgeSupport

enum VersionText {
  /// Returns the output of `--version`: the version number on a line of its own, then the commit if
  /// it is known, then the library versions. ArgumentParser evaluates this property for every
  /// command. The details are computed only for `--version`, so that other commands do not wait for
  /// libvirt to load.
  static var text: String {
    guard CommandLine.arguments.contains("--version") else { return ToolVersion.number }
    let commit = unsafe String(cString: ct_commit())
    let libraries = [
      SSHShell.library, SHA256.library, YAMLReader.library, LibvirtHypervisor.library,
    ]
    return
      ([ToolVersion.number] + (commit.isEmpty ? [] : ["commit \(commit)"])
      + [libraries.joined(separator: ", ")]).joined(separator: "\n")
  }
}
