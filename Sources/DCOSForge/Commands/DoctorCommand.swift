import ArgumentParser
import DCOSForgeCore
import ForgeHealth
import ForgeLibvirt
import ForgeModel
import ForgePorts
import ForgeSupport

/// Looks at what could stand in the way of `up`.
struct DoctorCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "doctor",
    abstract: "Check this machine, the files and the hypervisor for what could stop up.",
    discussion: """
      All checks are made in one pass, each with what was seen and what to do. Nothing on the \
      hypervisor is changed. What cannot be asked is UNKNOWN.

      Exit codes: 0 nothing was found that stands in the way; 1 a check is FAIL.

      Examples:
        dcosforge doctor
        dcosforge doctor --fix
      """)

  @OptionGroup var session: SessionOptions

  @Flag(help: "Print the commands that repair what was found; run none.")
  var fix = false

  func run() async throws {
    let place = session.place
    let spec = try place.cluster.specWithWarnings()
    Console.standard.printProgress("Reading the files and the hypervisor …")
    let doctor = Doctor(
      spec, root: try place.folder.root,
      hypervisors: Hypervisors(
        spec.hypervisors.map { ($0.name, LibvirtHypervisor(uri: $0.uri)) }),
      clock: SystemClock(), workstation: await Workstation.currentWithClock())
    let checks = await doctor.examine()
    let text = DoctorText(cluster: spec.name, checks)
    switch session.output {
    case .json:
      Console.standard.printData(try DoctorRecord(cluster: spec.name, checks).prettyJSON())
    case .text:
      Console.standard.printResult((fix ? text.script : text.lines).joined(separator: "\n"))
    }
    if checks.contains(where: { $0.state == .fail }) { throw ExitCode(1) }
  }
}
