import ArgumentParser
import DCOSForgeCore
import ForgeConfiguration
import ForgeModel
import FoundationEssentials

/// The option that names the cluster file.
struct ClusterOptions: ParsableArguments {
  @Option(
    name: [.customShort("c"), .customLong("config")],
    help: ArgumentHelp(
      "The cluster file; - is standard input.",
      discussion: """
        Default: $DCOSFORGE_CONFIG, else dcosforge.yaml, else the built-in cluster of seven nodes.
        """, valueName: "file"), completion: Candidates.clusterFile)
  var config: String?

  /// Loads the file and reads it.
  func read() throws(ForgeError) -> (input: ClusterFileInput, reading: ClusterFileReader.Reading) {
    let environment = ProcessInfo.processInfo.environment
    let input = try ClusterFileInput.load(path: config, environment: environment)
    var reading = ClusterFileReader(environment: environment)
      .read(input.bytes, file: input.name, baseDirectory: input.baseDirectory)
    reading.findings += input.findings
    return (input, reading)
  }

  /// The cluster, its file and the file's warnings; throws ``InvalidConfiguration`` on errors.
  func cluster() throws -> (spec: ClusterSpec, file: ClusterFileInput, warnings: [Finding]) {
    let (input, reading) = try read()
    guard let cluster = reading.cluster else {
      throw InvalidConfiguration(findings: reading.findings)
    }
    return (cluster, input, reading.findings)
  }

  /// The cluster; prints the file's warnings.
  func specWithWarnings() throws -> ClusterSpec {
    let (spec, _, warnings) = try cluster()
    Console.standard.print(warnings)
    return spec
  }
}
