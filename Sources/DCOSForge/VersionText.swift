import CTerminal
import ForgeConfiguration
import ForgeLibvirt
import ForgeModel
import ForgeSSH
import ForgeSupport

/// What `--version` prints.
enum VersionText {
  /// The number alone on the first line, then the commit when it is known, then the libraries.
  ///
  /// The parser wants the text for every command; only this one waits for libvirt to be loaded.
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
