import ArgumentParser
import ForgeGenconf
import ForgeHealth
import ForgeModel
import ForgeReporting
import ForgeSupport

struct ExplainCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "explain",
    abstract: "Explain a DC/OS configuration parameter, a known fault or another ID.",
    discussion: """
      Without a name, lists all known faults.
      Examples:
        dcosforge explain master_list
        dcosforge explain disk-full
        dcosforge explain -o json
      """)

  @Argument(
    help: "A parameter name or an ID that a command printed.", completion: Completions.subjects)
  var name: String?

  @OptionGroup var output: OutputOptions

  func run() throws {
    guard let name else {
      let lines = KnownFaults.all.map { "\($0.id): \($0.title)" }
      return try output.output.print(BriefResult(lines, record: KnownFaultsRecord(KnownFaults.all)))
    }
    let faults = Glossary.fault(name).map { [$0] } ?? []
    let terms = Glossary.terms(name)
    if let found = GenconfParameters.named(name) {
      try output.output.print(ParameterResult(found))
    } else if !faults.isEmpty || !terms.isEmpty {
      let lines = faults.flatMap { KnownFaultText($0).lines } + terms.map(\.line)
      try output.output.print(BriefResult(lines, record: KnownFaultsRecord(faults, terms: terms)))
    } else {
      let near = GenconfParameters.nearest(to: name) ?? KnownFaults.nearest(to: name)
      throw ForgeError(
        .configuration, "not a known ID or a parameter of DC/OS 1.11 to 2.2", on: name,
        next: [
          .external(
            .changeArguments,
            near.map { "did you mean \($0)?" }
              ?? "\(dcosforge: "explain") lists the faults; see also the parameters guide "
              + "(`man dcosforge`)"
          )
        ])
    }
  }
}
