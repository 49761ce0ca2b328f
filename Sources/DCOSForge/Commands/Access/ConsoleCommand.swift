import ArgumentParser
import CTerminal
import ForgeEngine
import ForgeModel
import ForgeWorkflows
import Glibc

struct ConsoleCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "console",
    abstract: "Open a node's serial console through its hypervisor.",
    discussion: """
      Works without SSH or a network on the node. Press Ctrl-] to disconnect. Console output is \
      written to standard output unfiltered, even on a terminal. If standard input is not a \
      terminal, the console is read-only and stays open until the VM stops or you press Ctrl-C.
      Exit code 4: the VM does not exist, is not running, or its console is already in use.
      Examples:
        dcosforge console lxzk01
        dcosforge console lxb001 </dev/null >boot.log
      """)

  @OptionGroup var place: ClusterLocationOptions
  @OptionGroup var color: ColorOptions

  @Argument(help: "The node.", completion: Completions.nodes)
  var node: String?

  @OptionGroup var selection: NodeSelection

  func run() async throws {
    let session = try place.open()
    let node = try await selection.node(named: node, of: session, for: "console")
    do throws(ForgeError) {
      try await session.checkOwnership()
    } catch {
      // Errors other than `otherCluster` are ignored, because a hypervisor that does not run this
      // node may be down.
      if error.code == .otherCluster { throw error }
    }
    let attach = Attach(session.spec, on: try session.context().hypervisors)
    let console = try await attach.open(node)
    let isTerminal = isatty(STDIN_FILENO) == 1
    Console.standard.printNote(
      "\(node.name): connected" + (isTerminal ? "; press Ctrl-] to disconnect" : ""))
    // Flush dcosforge's queued output before the terminal enters raw mode.
    _ = OutputQueue.standard.finish()
    if isTerminal { ct_raw() }
    defer { ct_cook() }
    let end = try await withInterrupts {
      try await attach.run(console, keys: KeyboardInput.inputStream()) {
        await Console.standard.printRaw($0)
      }
    }
    Console.standard.resetTerminal()
    _ = OutputQueue.standard.finish(within: 2)
    ct_cook()
    Console.standard.printNote(
      "\(node.name): " + (end == .left ? "disconnected" : "the VM stopped"))
  }
}
