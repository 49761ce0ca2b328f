import ArgumentParser
import ForgePlanning
import ForgeWorkflows

struct DisksDeleteCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "delete",
    abstract: "Erase kept disks, and list the remaining ones.",
    discussion: """
      Exit code 8: a domain or a snapshot uses a disk, or the deletion was not confirmed.
      Examples:
        dcosforge disks delete lxb003
        dcosforge disks delete --all --yes
      """)

  @OptionGroup var session: SessionOptions
  @OptionGroup var lock: LockOptions
  @OptionGroup var dryRun: DryRun
  @OptionGroup var confirmation: Confirmation

  @Argument(
    help: ArgumentHelp(
      "A kept disk, a node for all of its kept disks, or an unused layer.", valueName: "name"))
  var names: [String] = []

  @Flag(help: "Erase all kept disks.")
  var all = false

  func validate() throws {
    guard all == names.isEmpty else { throw ValidationError("Name disks or nodes, or use --all.") }
  }

  func run() async throws {
    let output = self.session.output
    let session = try self.session.open()
    if dryRun.isOn {
      return try await session.dryRun(.disks, as: self.session.output) { session in
        let disks = KeptDisks(session.spec, context: try session.context())
        return try await session.plan(disks.request(deleting: all ? nil : names))
      }
    }
    try await session.locked(.disks, lock) { session in
      let delegate = try session.quietDelegate(confirmation, output)
      try await KeptDisks(session.spec, context: delegate.view.context)
        .delete(all ? nil : names, keys: session.keys, delegate: delegate)
      try await DisksListCommand.show(session, as: output)
    }
  }
}
