import ArgumentParser

/// How results are printed.
enum OutputFormat: String, CaseIterable, ExpressibleByArgument {
  case text
  case json
}

/// The options that say how a command prints.
struct OutputOptions: ParsableArguments {
  @OptionGroup var format: FormatOption
  @OptionGroup var color: ColorOptions

  var output: OutputFormat { format.output }
}

/// The option that chooses between text and JSON.
struct FormatOption: ParsableArguments {
  @Option(
    name: [.customShort("o"), .long],
    help: ArgumentHelp("Output format.", valueName: "format"))
  var output = OutputFormat.text
}

/// The option against colours.
///
/// It is declared here for the help; ``Console/standard`` reads it, because errors of the command
/// line itself obey it too.
struct ColorOptions: ParsableArguments {
  @Flag(name: .customLong("no-color"), help: "Disable colored output.")
  var noColor = false
}

/// The option for more output.
struct VerboseOptions: ParsableArguments {
  @Flag(name: .shortAndLong, help: "Print every event of the run on its own line.")
  var verbose = false
}
