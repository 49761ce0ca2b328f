/// A command that a message advises, to be pasted into the shell that started dcosforge.
package struct AdvisedCommand: Hashable, Sendable, Codable {
  /// The program that runs the arguments. The raw values appear in JSON.
  package enum Runner: String, Sendable, Codable {
    case dcosforge, workstation
    /// `dcosforge exec`, on the node that `host` names, or on all nodes if it is empty.
    case node
    /// `dcosforge exec`, on the nodes with the role that `host` names.
    case role
    /// `virsh`, connected to the URI in `host`.
    case libvirt
    /// A shell on the host of the libvirt URI in `host`.
    case hypervisor
    /// A finished command line as the only argument, as dcosforge up to 0.4.0 wrote to its journal.
    case recorded
  }

  package var runner: Runner
  /// The node, role or libvirt URI. An empty URI stands for the cluster's only hypervisor.
  package var host = ""
  /// The argument lists, each of which runs if the one before it has succeeded.
  package var steps: [[String]]
  package var needsRoot = false

  private enum CodingKeys: String, CodingKey {
    case runner, host, steps
    case needsRoot = "needs_root"
  }

  package static func dcosforge(_ steps: ArgumentList...) -> AdvisedCommand {
    AdvisedCommand(runner: .dcosforge, steps: steps.map(\.words))
  }

  package static func local(_ arguments: ArgumentList, asRoot: Bool = false) -> AdvisedCommand {
    AdvisedCommand(runner: .workstation, steps: [arguments.words], needsRoot: asRoot)
  }

  package static func exec(_ arguments: ArgumentList, on node: NodeName) -> AdvisedCommand {
    AdvisedCommand(runner: .node, host: "\(node)", steps: [arguments.words], needsRoot: true)
  }

  package static func exec(_ arguments: ArgumentList, onEvery role: NodeRole?) -> AdvisedCommand {
    AdvisedCommand(
      runner: role == nil ? .node : .role, host: role?.rawValue ?? "", steps: [arguments.words],
      needsRoot: true)
  }

  package static func virsh(_ steps: ArgumentList..., uri: String = "") -> AdvisedCommand {
    AdvisedCommand(runner: .libvirt, host: uri, steps: steps.map(\.words))
  }

  package static func onHypervisor(_ steps: ArgumentList..., uri: String = "", asRoot: Bool = true)
    -> AdvisedCommand
  {
    AdvisedCommand(runner: .hypervisor, host: uri, steps: steps.map(\.words), needsRoot: asRoot)
  }

  package static func recorded(_ line: String) -> AdvisedCommand {
    AdvisedCommand(runner: .recorded, steps: [[line]])
  }

  /// The dcosforge command that this runs, such as `wipe`, or nil for another program.
  package var subcommand: String? { runner == .dcosforge ? steps.first?.first : nil }

  package var isForHypervisor: Bool { runner == .libvirt || runner == .hypervisor }

  package func addressed(toHypervisor uri: String) -> AdvisedCommand {
    var command = self
    if isForHypervisor, host.isEmpty { command.host = uri }
    return command
  }
}

extension HypervisorSpec {
  package func virsh(_ steps: ArgumentList...) -> AdvisedCommand {
    AdvisedCommand(runner: .libvirt, host: uri, steps: steps.map(\.words))
  }
}

extension DefaultStringInterpolation {
  /// Mentions a command in a sentence, in backquotes and ready to paste. The text holds the options
  /// of the running command, so it must not be kept in a `static let`.
  package mutating func appendInterpolation(command: AdvisedCommand) {
    appendLiteral("`\(command)`")
  }

  /// Mentions a dcosforge command, as ``appendInterpolation(command:)`` does.
  package mutating func appendInterpolation(dcosforge arguments: ArgumentList) {
    appendInterpolation(command: .dcosforge(arguments))
  }
}
