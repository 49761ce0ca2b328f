import ArgumentParser
import ForgeSupport

/// Earlier releases accepted these options on commands where they have no effect. For
/// compatibility, they are still parsed, but they are ignored and hidden from the help.
enum Obsolete {
  struct Verbose: ParsableArguments {
    @Flag(name: .shortAndLong, help: .private) var verbose = false
  }

  struct LockTimeout: ParsableArguments {
    @Option(help: .private) var lockTimeout: TimeLimit?
  }

  struct Output: ParsableArguments {
    @Option(name: .shortAndLong, help: .private) var output: OutputFormat?
  }

  struct StateDirectory: ParsableArguments {
    @Option(help: .private) var stateDir: String?

    func validate() { GivenOptions.parsed.withLock { $0.stateDir = stateDir } }
  }
}
