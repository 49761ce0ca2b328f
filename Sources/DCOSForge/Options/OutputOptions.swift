import ArgumentParser

enum OutputFormat: String, CaseIterable, ExpressibleByArgument {
  case text
  case json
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
