import ArgumentParser
import ForgeModel

/// The `--yes` flag and the prompt that precedes a destructive change.
struct Confirmation: ParsableArguments {
  @Flag(name: .shortAndLong, help: "Do not ask for confirmation.")
  var yes = false

  init() {}

  init(yes: Bool) { self.yes = yes }

  /// Throws unless `--yes` was given or the cluster's name is typed at a terminal.
  func confirm(_ what: String, _ spec: ClusterSpec, acceptingYes: Bool = false)
    async throws(ForgeError)
  {
    if yes { return }
    let wanted = acceptingYes ? "yes" : "the cluster's name (\(spec.name))"
    Console.standard.printNote(what)
    Console.standard.printNote("Type \(wanted) to continue:")
    let answer = Console.standard.isInteractive ? await Console.standard.readAnswer() : nil
    let isConfirmedByYes = acceptingYes && answer == "yes"
    guard answer == spec.name || isConfirmedByYes else {
      let answering =
        Console.standard.isInteractive
        ? "type \(acceptingYes ? "yes" : "the cluster's name")" : "answer at a terminal"
      throw ForgeError(
        .refused, "not confirmed, nothing was changed", on: spec.name,
        next: [.retry("\(answering), or confirm", with: "--yes")],
        disposition: .final)
    }
  }
}
