import ArgumentParser
import ForgeEngine
import ForgeFiles
import ForgeHealth
import ForgeLibvirt
import ForgeModel
import ForgePorts
import ForgeReporting
import ForgeWorkflows

struct DoctorCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "doctor",
    abstract: "Check this host, the input files and the hypervisor before running up.",
    discussion: """
      Runs all checks in one pass and prints each result with a suggested fix. Changes nothing on \
      the hypervisor. A check that cannot be run is reported as UNKNOWN.
      Exit codes: 0 no blocking problems found; 1 at least one check is FAIL.
      Examples:
        dcosforge doctor
        dcosforge doctor --fix
      """)

  @OptionGroup var session: SessionOptions

  @Flag(help: "Print the commands that fix the problems found, without running them.")
  var fix = false

  func run() async throws {
    let spec = try session.cluster.specWithWarnings(checkingSizes: true)
    Console.standard.printProgress("Checking the input files and the hypervisor …")
    // Connect first, to start the libvirt daemons whose sockets `doctor` then looks for.
    for local in spec.hypervisors where local.isLocal && spec.imported == nil {
      _ = try? await LibvirtHypervisor(uri: local.uri, patience: .seconds(5)).networks()
    }
    let doctor = Doctor(
      spec, root: try session.stateDirectory.root,
      hypervisors: Hypervisors(inspecting: spec), clock: SystemClock(),
      workstation: await Workstation.examined(for: spec))
    let checks = await doctor.examine()
    try session.output.print(DoctorResult(cluster: spec.name, checks, asScript: fix))
    if checks.contains(where: { $0.state == .fail }) { throw ExitCode(1) }
  }
}
