import ArgumentParser
import ForgeModel
import ForgeReporting
import ForgeWorkflows

struct KeysListCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "list",
    abstract: "List the keys that can log in, as read from each node.",
    discussion: """
      Reads the authorized_keys of the account that dcosforge logs in to.
      Exit code 5: a node is unreachable; the others are still listed.
      Examples:
        dcosforge keys list -o json
      """)

  @OptionGroup var session: SessionOptions

  func run() async throws {
    let output = self.session.output
    let session = try self.session.open()
    let listing = try await KeyListing(session.spec, keys: session.keys, context: session.context())
    try output.print(KeyListingResult(cluster: session.spec.name, listing))
    Console.standard.printErrors(listing.unread.map(\.error), in: session.spec)
    if !listing.unread.isEmpty { throw ExitCode(ExitStatus.unreachable.rawValue) }
  }
}
