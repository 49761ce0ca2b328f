import ForgeClusterAccess
import ForgeEngine
import ForgeModel
import ForgePlanning
import ForgePorts

/// A step that uploads the base image to the pool, as a volume named after its SHA-256.
struct BaseImageStep: Step {
  let hypervisor: HypervisorSpec

  func run(_ context: StepContext) async throws(ForgeError) -> StepOutcome {
    let host = try context.forge.hypervisors.named(hypervisor.name)
    let volume = context.blueprint.baseVolume
    // The plan may have missed the base image, because an inactive pool cannot be listed. An
    // existing base image must not be replaced, because it backs existing disks.
    if try await context.machines.volumes(on: host).contains(volume.name) {
      return .unchanged("already uploaded")
    }
    let image = context.blueprint.wanted.image.content
    try await context.gate.upload(
      volume, on: hypervisor.name, from: image, progress: context.transferProgress(of: image.count))
    return .changed("uploaded \(ByteCount(bytes: image.count).rounded)")
  }
}
