import ArgumentParser
import ForgeSupport

/// Options that a release accepted on commands where they do nothing: parsed, ignored, not shown.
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
