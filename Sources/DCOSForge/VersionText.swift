import CTerminal
import ForgeConfiguration
import ForgeLibvirt
import ForgeModel
import ForgeSSH
import ForgeSupport

enum VersionText {
  /// The output of `--version`. ArgumentParser evaluates this for every command, so the details are
  /// computed only for `--version`; other commands do not wait for libvirt to load.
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
