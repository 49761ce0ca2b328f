import ForgeHealth
import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgeState
import ForgeSupport

extension Doctor {
  /// Whether libvirt and QEMU can use the directories of the cluster's pool and its data pools.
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
      // Running VMs outweigh the stock AppArmor policy, and data pools have no console logs.
      guard found.host.confinement == .apparmor ? !isInUse : path == own else { return [check] }
      let real = hypervisor.isLocal ? DirectoryInfo(path: path).resolved : path
      return [check] + Self.confinement(of: real, found.host.confinement, hasOverlays: path == own)
    }
  }

  private func access(
    to path: String, _ hypervisor: HypervisorSpec, _ host: HostFacts, isInUse: Bool
  ) -> DoctorCheck {
    let check = { (state: HealthState, text: String) in
      DoctorCheck("pool-path", on: path, state, text)
    }
    if hypervisor.isLocal, let defect = DirectoryInfo(path: path).defect {
      return check(.fail, defect).fixed(by: "correct that, or " + Self.relocation)
    }
    if isInUse { return check(.ok, "in use by running VMs") }
    guard hypervisor.isLocal else {
      return check(.unknown, "QEMU's access to it cannot be checked through libvirt")
    }
    guard let account = host.emulator else {
      return check(.unknown, "libvirt does not report which user runs the VMs")
    }
    guard let (folder, hasList) = DirectoryInfo(path: path).barrier(for: account) else {
      return check(.ok, "accessible to user \(account.user), which runs the VMs")
    }
    let text = "\(folder) is not accessible to user \(account.user), which runs the VMs"
    if hasList { return check(.unknown, text + ", unless its ACL grants access") }
    let command = (try? ShellCommand.quoted(folder)).map { "setfacl -m u:\(account.user):x \($0)" }
    return check(.fail, text).fixed(
      by: "grant access, or " + Self.relocation, [command].compactMap(\.self))
  }

  private static let relocation = "choose another hypervisor.pool_path or data pool"

  /// The prefixes that virt-aa-helper rejects for a disk (libvirt 11.3, `valid_path`).
  private static let systemPaths = [
    "/bin/", "/boot/", "/etc/", "/initrd", "/lib", "/lost+found/", "/proc/", "/sbin/", "/selinux/",
    "/sys/", "/usr/bin/", "/usr/lib", "/usr/local/bin/", "/usr/local/etc/", "/usr/local/lib",
    "/usr/local/sbin/", "/usr/sbin/", "/usr/share/", "/vmlinuz",
  ]

  /// Whether AppArmor or SELinux knows the pool's folder; nothing on a host that has neither.
  static func confinement(
    of path: String, _ module: HostFacts.Confinement?, hasOverlays: Bool = true
  ) -> [DoctorCheck] {
    guard let module else { return [] }
    let check = { (state: HealthState, text: String) in
      DoctorCheck(module.rawValue, on: path, state, text)
    }
    switch module {
    case .apparmor:
      // virt-aa-helper's profile denies these parts of a home, and no local rule overrides that.
      // It then misses backing files.
      let isPrivate = path.prefixMatch(of: /(\/home\/[^\/]+|\/root)\/(\.|bin(\/|$))/) != nil
      let isSystem = systemPaths.contains { (path + "/").hasPrefix($0) }
      guard isPrivate && hasOverlays || isSystem || path.contains("\"") else { break }
      return [check(.fail, "the libvirt policy denies disks at this path").fixed(by: relocation)]
    case .selinux where path.hasPrefix("/var/lib/libvirt/images/"):
      return [
        check(.warn, "denies console logs at this path: none are kept")
          .fixed(by: "for a new cluster, remove hypervisor.pool_path")
      ]
    case .selinux:
      guard !path.hasPrefix(PoolDefinition.root) else { break }
      let command = (try? ShellCommand.quoted(path)).map {
        "semanage fcontext -a -t virt_image_t \($0)'(/.*)?' && restorecon -Ri \($0)"
      }
      return [
        check(.warn, "may deny disks at this path; no console log is kept").fixed(
          by: "if VMs fail to start, allow the directory on the hypervisor host",
          [command].compactMap(\.self))
      ]
    }
    return [check(.ok, "the libvirt policy allows the pool")]
  }
}
