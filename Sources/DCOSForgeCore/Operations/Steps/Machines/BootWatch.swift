import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgePorts
import ForgeRedaction

/// Looks at the console of a VM that does not answer, for a boot that cannot go on.
struct BootWatch {
  /// Enough for the trace that follows a panic's first line.
  static let lines = 200
  private static let interval = Duration.seconds(10)
  /// The VM's state is read less often than its console, because a listing covers all VMs.
  private static let looksPerListing = 6

  private let node: NodeSpec
  private let context: StepContext
  private var vm: Provisioner.VM?
  private var looked: Moment
  private var looks = 0
  private var previous = ""

  init(_ node: NodeSpec, _ context: StepContext) {
    self.node = node
    self.context = context
    looked = context.now
  }

  /// The error, once two looks have found the console standing at a failure of this boot, or the
  /// VM has lost its power.
  mutating func failure() async -> ForgeError? {
    guard node.existing == nil, context.now.since(looked) >= Self.interval else { return nil }
    looks += 1
    if vm == nil || looks.isMultiple(of: Self.looksPerListing) {
      vm = try? await context.machines.findVM(of: node.name)
    }
    let console = await context.forge.hypervisors.consoleTail(of: vm?.record, lines: Self.lines)
    defer {
      previous = console
      looked = context.now
    }
    if vm?.record.state.hasMemory == false {
      let end = console.split(separator: "\n").suffix(5).joined(separator: "\n")
      return ForgeError(
        .timeout, "stopped waiting for SSH", on: node.name.description,
        observed: end.isEmpty ? "" : "last console output:\n" + Redaction().text(end),
        disposition: .final, code: .nodeSilent)
    }
    guard let vm, console == previous, console != context.machines.consoleBeforeStart(of: node),
      let (cause, excerpt) = Self.failure(in: console)
    else { return nil }
    return ForgeError(
      .unreachable, "cannot boot: \(cause)", on: node.name.description,
      observed: "console output:\n" + Redaction().text(excerpt),
      next: [
        .fix(
          FaultCode.bootFailed.rawValue,
          vm.metadata.hasAnswered
            ? "repair it from `dcosforge console \(node.name)`; if root's password is locked, "
              + "as in cloud images, add rd.break to the kernel's line in GRUB's menu"
            : "check that `image` in the cluster file is an intact cloud image that boots "
              + "from BIOS; after `dcosforge stop \(node.name) --force`, `dcosforge up` creates "
              + "the VM again")
      ],
      disposition: .final, code: .bootFailed)
  }

  /// Of systemd 219, of later ones, and of dracut.
  private static let emergencies = [
    "Welcome to emergency mode", "You are in emergency mode", "Entering emergency mode",
  ]

  /// What shows that a boot went on, or that another began; a panic's trace has none of it.
  private static let progress = [
    "SeaBIOS (version", "Linux version", "Rebooting in", "Reached target Basic System",
    "Reached target basic.target", "Switch Root", "Switching root", " login:",
  ]

  /// How the last boot in a console's text has failed, and the lines that say so.
  static func failure(in console: String) -> (cause: String, excerpt: String)? {
    let lines = console.split(separator: "\n")
    let last = lines.last ?? ""
    let end = lines.suffix(5).joined(separator: "\n")
    // With `GRUB_TERMINAL="serial console"` both outputs reach the port, interleaved.
    if last.contains(/grub( rescue)? ?> *$/) { return ("stopped at GRUB's prompt", end) }
    if last.contains("No bootable device"), !last.contains("Retrying") {
      return ("no bootable device", end)
    }
    for index in lines.indices.reversed() {
      let line = lines[index]
      if progress.contains(where: { line.contains($0) }) { return nil }
      // GRUB then returns to its menu.
      if line.contains("Failed to boot both default and fallback entries") {
        return ("GRUB cannot load the kernel", lines[...index].suffix(5).joined(separator: "\n"))
      }
      if line.contains("Kernel panic - not syncing") {
        return ("kernel panic", lines[...index].suffix(5).joined(separator: "\n"))
      }
      if emergencies.contains(where: { line.contains($0) }) {
        return ("stopped in emergency mode", lines[...index].suffix(10).joined(separator: "\n"))
      }
    }
    return nil
  }
}
