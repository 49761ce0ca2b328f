package import ForgeModel
import Subprocess

extension PolicyRoute {
  /// Asks the kernel for the route to each address. Without `ip`, there is no answer.
  package static func lookUp(_ addresses: [IPv4Address]) async -> [PolicyRoute] {
    guard !addresses.isEmpty else { return [] }
    let commands = (["rule show"] + addresses.map { "route get \($0)" }).joined(separator: "\n")
    let answer = try? await Subprocess.run(
      .program("ip", ["-4", "-oneline", "-force", "-batch", "-"]), input: .string(commands + "\n"),
      output: .string(limit: 1 << 24), error: .discarded)
    return all(in: answer?.standardOutput ?? "")
  }
}
