import ForgeModel
import ForgeSSH
import ForgeSupport

/// A prompt that confirms unknown host keys as `ssh` does, but for many hosts at once.
enum HostKeyPrompt {
  /// A limit that stays below a jump host's `MaxStartups`: sshd drops connections beyond ten.
  private static let maxConcurrentScans = 8

  /// Shows the hosts' keys and, once confirmed, adds them to known_hosts. A host that offers no key
  /// remains unknown.
  static func verify(_ hosts: [OperatorLogin], accepting: Bool) async throws(ForgeError) {
    let keys = await withTaskGroup(of: OpenSSH.OfferedKey?.self) { group in
      var keys: [OpenSSH.OfferedKey] = []
      for (index, host) in hosts.enumerated() {
        if index >= maxConcurrentScans, let key = await group.next() ?? nil { keys.append(key) }
        group.addTask { try? await OpenSSH.offeredKey(of: host) }
      }
      for await case let key? in group { keys.append(key) }
      return keys.sorted { $0.host < $1.host }
    }
    guard !keys.isEmpty else { return }
    var table = Table(header: ["HOST", "UNKNOWN HOST KEY"])
    for key in keys { table.add([key.host, key.fingerprint]) }
    let console = Console.standard
    console.printNote(table.lines.joined(separator: "\n"))
    if !accepting {
      console.printNote("Add \(keys.count.of("host key")) to your known_hosts? Type yes:")
      guard console.isInteractive, await console.readAnswer() == "yes" else {
        throw ForgeError(
          .refused, "host keys not confirmed, nothing was written",
          next: [
            .retry(
              "compare them with `ssh-keygen -lf /etc/ssh/ssh_host_*_key.pub` on the nodes;"
                + " then type yes, or confirm", with: "--accept-host-keys")
          ], disposition: .final)
      }
    }
    for key in keys { try OpenSSH.trust(key) }
  }
}
