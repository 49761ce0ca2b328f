import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgePorts
import ForgeRedaction

/// A watch on the console of a VM that is not yet reachable, which detects a failed boot early.
struct BootWatch {
  /// The number of console lines to read, which is enough for a kernel panic with its trace.
  static let lines = 200
  private static let interval = Duration.seconds(10)
  /// The number of console checks per reading of the VM's state, which requires listing all VMs.
  private static let checksPerListing = 6

  private let node: NodeSpec
  private let context: StepContext
  private var vm: VM?
  private var lastCheck: Moment
  private var checkCount = 0
  private var previous = ""

  init(_ node: NodeSpec, _ context: StepContext) {
    self.node = node
    self.context = context
    lastCheck = context.now
  }

  /// Returns an error if the VM has lost power, or if two consecutive checks find the console
  /// stopped at a failure of the current boot.
  mutating func failure() async -> ForgeError? {
    guard node.existing == nil, context.now.since(lastCheck) >= Self.interval else { return nil }
    checkCount += 1
    if vm == nil || checkCount.isMultiple(of: Self.checksPerListing) {
      vm = try? await context.machines.findVM(of: node.name)
    }
    let console = await context.forge.hypervisors.consoleTail(of: vm?.record, lines: Self.lines)
    defer {
      previous = console
      lastCheck = context.now
    }
    if vm?.record.state.hasLiveMemoryState == false {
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
          vm.metadata.hasCompletedFirstBoot
            ? "repair it from \(dcosforge: ["console", node.name]); if root's password is locked, "
              + "as in cloud images, add rd.break to the kernel's line in GRUB's menu"
            : "check that `image` in the cluster file is an intact cloud image that boots "
              + "from BIOS; after \(dcosforge: ["stop", node.name, "--force"]), "
              + "\(dcosforge: "up") creates "
              + "the VM again")
      ],
      disposition: .final, code: .bootFailed)
  }

  /// The emergency mode messages of systemd 219, later systemd versions and dracut.
  private static let emergencyModeMessages = [
    "Welcome to emergency mode", "You are in emergency mode", "Entering emergency mode",
  ]

  /// The messages of a boot that continues or starts anew. None appears in a kernel panic's trace.
  private static let bootProgressMessages = [
    "SeaBIOS (version", "Linux version", "Rebooting in", "Reached target Basic System",
    "Reached target basic.target", "Switch Root", "Switching root", " login:",
  ]

  static func failure(in console: String) -> (cause: String, excerpt: String)? {
    let lines = console.split(separator: "\n")
    let last = lines.last ?? ""
    let end = lines.suffix(5).joined(separator: "\n")
    // The match is loose, because with `GRUB_TERMINAL="serial console"` both of GRUB's outputs
    // reach the serial port, interleaved.
    if last.contains(/grub( rescue)? ?> *$/) { return ("stopped at GRUB's prompt", end) }
    if last.contains("No bootable device"), !last.contains("Retrying") {
      return ("no bootable device", end)
    }
    for index in lines.indices.reversed() {
      let line = lines[index]
      if bootProgressMessages.contains(where: { line.contains($0) }) { return nil }
      // GRUB returns to its menu after printing this message, so it can appear before the end of
      // the console output.
      if line.contains("Failed to boot both default and fallback entries") {
        return ("GRUB cannot load the kernel", lines[...index].suffix(5).joined(separator: "\n"))
      }
      if line.contains("Kernel panic - not syncing") {
        return ("kernel panic", lines[...index].suffix(5).joined(separator: "\n"))
      }
      if emergencyModeMessages.contains(where: { line.contains($0) }) {
        return ("stopped in emergency mode", lines[...index].suffix(10).joined(separator: "\n"))
      }
    }
    return nil
  }
}
