import ArgumentParser
import ForgeConfiguration
import ForgeFiles
import ForgeModel
import ForgeSupport
import FoundationEssentials

/// The options of the commands that work on a cluster and print text or JSON. Option groups must
/// not nest deeper: each level makes ArgumentParser's checks four times slower in a debug build.
struct SessionOptions: ParsableArguments {
  @OptionGroup var cluster: ClusterOptions
  @OptionGroup var stateDirectory: DirectoryOptions
  @OptionGroup var format: FormatOption
  @OptionGroup var color: ColorOptions

  var output: OutputFormat { format.output }

  func open() throws -> Session { try stateDirectory.open(cluster) }
}

struct ClusterLocationOptions: ParsableArguments {
  @OptionGroup var cluster: ClusterOptions
  @OptionGroup var stateDirectory: DirectoryOptions

  func open() throws -> Session { try stateDirectory.open(cluster) }
}

struct ClusterOptions: ParsableArguments {
  @Option(
    name: [.customShort("c"), .customLong("config")],
    help: ArgumentHelp(
      "The cluster file; - reads standard input.",
      discussion: """
        Default: $DCOSFORGE_CONFIG, then dcosforge.yaml, then the built-in seven-node cluster.
        """, valueName: "file"), completion: Completions.clusterFile)
  var config: String?

  func validate() { GivenOptions.parsed.withLock { $0.config = config } }

  /// Reads the cluster file. A fallback to the built-in cluster prints a note, because the operator
  /// may be in the wrong directory.
  func read() throws(ForgeError) -> (input: ClusterFileInput, reading: ClusterFileReader.Reading) {
    let environment = ProcessInfo.processInfo.environment
    let input = try ClusterFileInput.load(path: config, environment: environment)
    var reading = input.reading(environment: environment)
    reading.findings += input.findings
    GivenOptions.parsed.withLock { [cluster = reading.cluster] in $0.cluster = cluster }
    if input.isBuiltIn, let name = reading.cluster?.name {
      Console.standard.printNote(
        "note: no \(input.name) in this directory; using the built-in cluster \(name)")
    }
    return (input, reading)
  }

  /// Returns the cluster, its file and its warnings. Warnings about VM sizes are omitted unless
  /// `checkingSizes` is true, because the plan that creates or resizes such a VM reports them.
  func cluster(checkingSizes: Bool = false) throws -> (
    spec: ClusterSpec, file: ClusterFileInput, warnings: [Finding]
  ) {
    let (input, reading) = try read()
    guard let cluster = reading.cluster else {
      throw InvalidConfiguration(findings: reading.findings)
    }
    let omitted = checkingSizes ? [] : ["small-memory", "single-vcpu"]
    return (cluster, input, reading.findings.filter { !omitted.contains($0.id) })
  }

  func specWithWarnings(checkingSizes: Bool = false) throws -> ClusterSpec {
    let (spec, _, warnings) = try cluster(checkingSizes: checkingSizes)
    Console.standard.print(warnings)
    return spec
  }
}

struct DirectoryOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "The parent directory of all clusters' state directories.",
      discussion:
        "Default: $DCOSFORGE_STATE_DIR, then $XDG_STATE_HOME/dcosforge, then "
        + "~/.local/state/dcosforge.",
      valueName: "dir"), completion: .directory)
  var stateDir: String?

  func validate() { GivenOptions.parsed.withLock { $0.stateDir = stateDir } }

  func open(_ cluster: ClusterOptions) throws -> Session {
    let (spec, file, warnings) = try cluster.cluster()
    let stateDirectory = try StateDirectory(root: root, cluster: spec.name).selecting(spec)
    let (user, keys) = try stateDirectory.readKeys(for: spec)
    return Session(
      spec: spec, file: file, warnings: warnings, stateDirectory: stateDirectory, user: user,
      keys: keys)
  }

  var root: String {
    get throws(ForgeError) {
      if let stateDir { return stateDir.asPath }
      return try StateDirectory.defaultRoot(environment: ProcessInfo.processInfo.environment)
    }
  }
}
