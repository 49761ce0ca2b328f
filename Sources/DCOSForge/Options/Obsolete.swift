import ArgumentParser

/// Ignored options that are parsed only because earlier releases accepted them.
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
}
