import ForgeFiles
import ForgeHealth
import ForgeModel
import ForgePlanning

extension Doctor {
  /// Checks that libvirt and QEMU can use the directories of the cluster's pool and data pools.
  func pools(_ hypervisor: HypervisorSpec, _ found: ObservedHypervisor) -> [DoctorCheck] {
    let identity = ClusterIdentity(spec)
    let own = identity.poolPath(on: hypervisor, found)
    let named = Set(spec.nodes.flatMap(\.size.dataDisks).compactMap(\.pool))
    let others = found.pools.filter { named.contains($0.name) && $0.uuid != identity.poolUUID }
    let running = identity.owned(among: found.domains).map(\.record).filter { $0.state == .running }
    return ([own] + others.compactMap(\.path)).flatMap { path -> [DoctorCheck] in
      let isInUse = running.contains { vm in
        path == own || vm.disks.contains { $0.path.hasPrefix(path + "/") }
      }
      let check = access(to: path, hypervisor, found.host, isInUse: isInUse)
      // The AppArmor check is skipped if running VMs show that the path works despite the stock
      // policy. The SELinux check is skipped for the pools of data disks, which contain no console
      // logs.
      let checksPolicy = found.host.confinement == .apparmor ? !isInUse : path == own
      guard checksPolicy else { return [check] }
      let real = hypervisor.isLocal ? DirectoryInfo(path: path).resolved : path
      return [check]
        + Self.confinement(
          of: real, found.host.confinement, hasOverlays: path == own, uri: hypervisor.uri)
    }
  }

  private func access(
    to path: String, _ hypervisor: HypervisorSpec, _ host: HostFacts, isInUse: Bool
  ) -> DoctorCheck {
    let check = { (state: HealthState, text: String) in
      DoctorCheck("pool-path", on: path, state, text)
    }
    if let obstacle = DirectoryInfo(path: path).obstacleToPool(of: hypervisor) {
      return check(.fail, obstacle).fixed(by: "correct that, or " + Self.relocationAdvice)
    }
    if isInUse { return check(.ok, "in use by running VMs") }
    guard hypervisor.isLocal else {
      return check(.unknown, "QEMU's access to it cannot be checked through libvirt")
    }
    guard let account = host.emulator else {
      return check(.unknown, "libvirt does not report which user runs the VMs")
    }
    return barrier("pool-path", on: path, for: account, or: Self.relocationAdvice)
      ?? check(.ok, "accessible to user \(account.user), which runs the VMs")
  }

  /// Checks that QEMU's user can reach the kernel and the initrd. libvirt gives that user the
  /// files, but no access to their parent directories.
  func bootFiles(_ hypervisor: HypervisorSpec, _ host: HostFacts) -> [DoctorCheck] {
    guard hypervisor.isLocal, let account = host.emulator else { return [] }
    let files = [spec.image.kernel, spec.image.initrd].compactMap(\.self)
    return Set(files.map { "\($0)/..".normalizedPath }).sorted().compactMap {
      barrier("image", on: $0, for: account, or: "move the kernel and initrd")
    }
  }

  private func barrier(
    _ name: String, on path: String, for account: HostFacts.Account, or alternative: String
  ) -> DoctorCheck? {
    guard let (directory, hasACL) = DirectoryInfo(path: path).barrier(for: account) else {
      return nil
    }
    let text = "\(directory) is not accessible to user \(account.user), which runs the VMs"
    if hasACL {
      return DoctorCheck(name, on: path, .unknown, text + ", unless its ACL grants access")
    }
    return DoctorCheck(name, on: path, .fail, text).fixed(
      by: "\(alternative), or grant access",
      .local(["setfacl", "-m", "u:\(account.user):x", directory], asRoot: true))
  }

  private static let relocationAdvice = "choose another hypervisor.pool_path or data pool"

  /// The path prefixes of disks that virt-aa-helper rejects (libvirt 11.3, `valid_path`).
  private static let systemPaths = [
    "/bin/", "/boot/", "/etc/", "/initrd", "/lib", "/lost+found/", "/proc/", "/sbin/", "/selinux/",
    "/sys/", "/usr/bin/", "/usr/lib", "/usr/local/bin/", "/usr/local/etc/", "/usr/local/lib",
    "/usr/local/sbin/", "/usr/sbin/", "/usr/share/", "/vmlinuz",
  ]

  /// Checks that the AppArmor or SELinux policy allows disks in the pool's directory.
  static func confinement(
    of path: String, _ module: HostFacts.Confinement?, hasOverlays: Bool = true, uri: String = ""
  ) -> [DoctorCheck] {
    guard let module else { return [] }
    let check = { (state: HealthState, text: String) in
      DoctorCheck(module.rawValue, on: path, state, text)
    }
    switch module {
    case .apparmor:
      // virt-aa-helper's profile denies these parts of a home directory, and no local rule can
      // override that. The helper then fails to find backing files.
      let isPrivate = path.prefixMatch(of: /(\/home\/[^\/]+|\/root)\/(\.|bin(\/|$))/) != nil
      let isSystem = systemPaths.contains { (path + "/").hasPrefix($0) }
      let hidesBackingFiles = isPrivate && hasOverlays
      guard hidesBackingFiles || isSystem || path.contains("\"") else { break }
      return [
        check(.fail, "the libvirt policy denies disks at this path").fixed(by: relocationAdvice)
      ]
    case .selinux where path.hasPrefix("/var/lib/libvirt/images/"):
      return [
        check(.warn, "denies console logs at this path: none are kept")
          .fixed(by: "for a new cluster, remove hypervisor.pool_path")
      ]
    case .selinux:
      guard !path.hasPrefix(PoolDefinition.root) else { break }
      let command = AdvisedCommand.onHypervisor(
        ["semanage", "fcontext", "-a", "-t", "virt_image_t", path + "(/.*)?"],
        ["restorecon", "-Ri", path], uri: uri)
      return [
        check(.warn, "may deny disks at this path; no console log is kept").fixed(
          by: "if VMs fail to start, allow the directory on the hypervisor host",
          command)
      ]
    }
    return [check(.ok, "the libvirt policy allows the pool")]
  }
}
