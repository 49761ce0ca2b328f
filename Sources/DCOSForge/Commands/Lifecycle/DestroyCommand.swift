import ArgumentParser
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgeReporting
import ForgeWorkflows

struct DestroyCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "destroy",
    abstract: "Remove all of the cluster's resources from the hypervisor.",
    discussion: """
      This erases every disk, kept disks included. The state directory, including the keys \
      and the journal, is kept.
      Examples:
        dcosforge destroy
        dcosforge destroy --keep-image --yes
      """)

  @OptionGroup var session: SessionOptions
  @OptionGroup var lock: LockOptions
  @OptionGroup var dryRun: DryRun
  @OptionGroup var confirmation: Confirmation

  @Flag(help: "Keep the pool, the base image and the prepared layers, to speed up the next up.")
  var keepImage = false

  private func destroy(_ session: Session, _ context: ForgeContext) -> Destroy {
    var destroy = Destroy(session.spec, context: context, keepingImage: keepImage)
    destroy.keys = session.keys
    return destroy
  }

  func run() async throws {
    let session = try self.session.open()
    if dryRun.isOn {
      return try await session.dryRun(.destroy, as: self.session.output) { session in
        try await destroy(session, session.context()).plan()
      }
    }
    let removed = try await session.locked(.destroy, lock) { session in
      let delegate = try session.quietDelegate(confirmation, self.session.output)
      return try await destroy(session, delegate.view.context).run(delegate: delegate)
    }
    let name = session.spec.name
    let exception = keepImage ? " except the base image and prepared layers" : ""
    let existing = session.spec.existingNodes.map(\.name.description).joined(separator: ", ")
    try self.session.output.print(
      BriefResult(
        ["\(name): 0 owned objects left" + exception],
        notes: existing.isEmpty ? [] : ["Existing machines and their DC/OS are kept: \(existing)."],
        record: DestroyRecord(cluster: name, removed: removed)))
  }
}
