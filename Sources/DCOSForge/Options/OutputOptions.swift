import ArgumentParser
import ForgeReporting
import ForgeSupport

enum OutputFormat: String, CaseIterable, ExpressibleByArgument {
  case text
  case json

  /// Prints a result. One that `isOneOfMany` takes a single line of JSON, and is not held back.
  func print(_ result: some PrintedResult, isOneOfMany: Bool = false) throws {
    let console = Console.standard
    switch self {
    case .text where result.isData: console.printData(result.lines.joined(separator: "\n"))
    case .text:
      console.printResult(result.lines.joined(separator: "\n"))
      console.printNote(result.notes.joined(separator: "\n"))
    case .json where isOneOfMany: console.printData(try result.record.lineJSON())
    case .json: console.printDocument(result.record)
    }
  }
}

struct OutputOptions: ParsableArguments {
  @OptionGroup var format: FormatOption
  @OptionGroup var color: ColorOptions

  var output: OutputFormat { format.output }
}

struct FormatOption: ParsableArguments {
  @Option(
    name: [.customShort("o"), .long],
    help: ArgumentHelp("Output format.", valueName: "format"))
  var output = OutputFormat.text
}

/// The `--no-color` flag, for the parser and the help only. ``Console/standard`` reads it from the
/// process's arguments, because it must also apply to errors in the command line itself.
struct ColorOptions: ParsableArguments {
  @Flag(name: .customLong("no-color"), help: "Disable colored output.")
  var noColor = false
}

struct VerboseOptions: ParsableArguments {
  @Flag(name: .shortAndLong, help: "Print every event of the run on its own line.")
  var verbose = false
}
