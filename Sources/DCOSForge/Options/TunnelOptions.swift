import ArgumentParser
import ForgeModel

struct TunnelOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "The tunnel's port on 127.0.0.1.",
      discussion: "Default: one from 20000 to 29999 that is fixed for each user and cluster."))
  var port: UInt16?

  /// The command that opens the same tunnel.
  var command: AdvisedCommand {
    .dcosforge(["tunnel", port.map { ["--port", "\($0)"] } ?? []])
  }

  func validate() throws {
    if let port, port < 1024 { throw ValidationError("--port must be at least 1024.") }
  }
}
