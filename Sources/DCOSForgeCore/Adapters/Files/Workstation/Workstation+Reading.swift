package import ForgeModel
import ForgePrograms
internal import FoundationEssentials
internal import Glibc
internal import Subprocess

extension Workstation {
  /// Reads the workstation's programs, routes and network interfaces, but not its clock.
  package static func current(for spec: ClusterSpec) async -> Workstation {
    var missing: Set<Program> = []
    for program in Program.allCases where await Configuration.installed(program.rawValue) == nil {
      missing.insert(program)
    }
    let table = try? String(contentsOfFile: "/proc/net/route", encoding: .utf8)
    var workstation = Workstation(missingPrograms: missing, routes: routes(in: table ?? ""))
    if spec.imported == nil, spec.network.mode != .bridge {
      workstation.policyRoutes = await PolicyRoute.lookUp(spec.nodes.map(\.address))
    }
    workstation.kvmDevice = "/dev/kvm"
    workstation.interfaces = currentInterfaces()
    workstation.temporaryDirectoryFault = temporaryDirectoryFault()
    return workstation
  }

  /// Returns ``current(for:)`` plus the facts that only `doctor` needs.
  package static func examined(for spec: ClusterSpec) async -> Workstation {
    var workstation = await current(for: spec)
    workstation.hostDefects = hostDefects()
    workstation.firewall = await readFirewall()
    return await workstation.withClock()
  }

  /// Returns an error unless there is room to build several seed images at once.
  private static func temporaryDirectoryFault() -> ForgeError? {
    let path = FileManager.default.temporaryDirectory.path
    return DirectoryInfo(path: path).obstacleToWriting(.mebibytes(4)).map {
      ForgeError(
        .hypervisor, "the temporary directory cannot be used", on: path, observed: $0,
        next: [.external(.freeSpace, "free up space there, or set TMPDIR to another directory")],
        code: .temporaryDirectory)
    }
  }

  /// Returns the rules of iptables and nftables, which only root can list.
  private static func readFirewall() async -> Firewall? {
    let listings = [
      ["iptables", "-w", "-t", "nat", "-S"], ["iptables", "-w", "-S"],
      ["nft", "-t", "list", "ruleset"],
    ]
    var rules: String?
    var hasAllTables = false
    for words in listings where geteuid() == 0 {
      let answer = try? await Subprocess.run(
        .program(words[0], Array(words.dropFirst())),
        output: .string(limit: 1 << 24), error: .discarded)
      guard let answer, answer.terminationStatus.isSuccess else { continue }
      rules = (rules ?? "") + answer.standardOutput
      hasAllTables = words[0] == "nft"
    }
    var firewall = rules.map(Firewall.init)
    firewall?.hasAllTables = hasAllTables
    return firewall
  }

  package func withClock() async -> Workstation {
    var workstation = self
    let answer = try? await Subprocess.run(
      .program("timedatectl", ["show", "--property=NTPSynchronized", "--value"]),
      output: .string(limit: 4096), error: .string(limit: 4096))
    switch answer?.standardOutput.prefix(while: \.isLetter) {
    case "yes": workstation.isClockSynchronised = true
    case "no": workstation.isClockSynchronised = false
    default: workstation.clockError = answer?.standardError ?? "it could not be run"
    }
    return workstation
  }
}

/// A path on the workstation's file system, which need not exist yet.
package struct DirectoryInfo {
  let path: String

  package init(path: String) { self.path = path }

  /// The existing directories along the path, from the root down.
  private var ancestors: [String] {
    var directories = ["/"]
    for part in path.split(separator: "/") {
      let next = "\(directories.count == 1 ? "" : directories[directories.count - 1])/\(part)"
      guard FileManager.default.fileExists(atPath: next) else { break }
      directories.append(next)
    }
    return directories
  }

  var nearest: String { ancestors.last ?? "/" }

  private var missing: [String] {
    path.split(separator: "/").dropFirst(ancestors.count - 1).map(String.init)
  }

  package var resolved: String {
    let real = URL(filePath: nearest).resolvingSymlinksInPath().path
    return "/" + (real.split(separator: "/").map(String.init) + missing).joined(separator: "/")
  }

  /// The reason why not even root could create files at the path.
  package var defect: String? {
    var file = stat()
    var system = statvfs()
    let next = (nearest == "/" ? "" : nearest) + "/" + (missing.first ?? "")
    if unsafe stat(nearest, &file) == 0, file.st_mode & S_IFMT != S_IFDIR {
      return "\(nearest) is not a directory"
    }
    if unsafe lstat(next, &file) == 0, unsafe stat(next, &file) != 0, errno != EACCES {
      return "\(next) is a broken symbolic link"
    }
    guard unsafe statvfs(nearest, &system) == 0, system.f_flag & UInt(ST_RDONLY) != 0 else {
      return nil
    }
    return "\(nearest) is on a read-only file system"
  }

  var isOwn: Bool {
    var facts = stat()
    return unsafe stat(path, &facts) == 0 && facts.st_uid == geteuid()
  }

  /// Under sudo, creates the missing parent directories for the invoking user. Otherwise, `sudo -E`
  /// could create a root-owned `~/.local` and lock the user out of it.
  func makeParentsForSudoUser() {
    var facts = stat()
    var parent = nearest
    guard geteuid() == 0, unsafe stat(parent, &facts) == 0, facts.st_uid != 0,
      ProcessInfo.processInfo.environment["SUDO_UID"] == "\(facts.st_uid)"
    else { return }
    for name in missing.dropLast() {
      parent += "/\(name)"
      guard unsafe mkdir(parent, 0o700) == 0, unsafe lchown(parent, facts.st_uid, facts.st_gid) == 0
      else { return }
    }
  }

  func obstacleToWriting(_ size: ByteCount) -> String? {
    if let defect { return defect }
    guard isWritable else { return "it is not writable" }
    return room.map { $0 < size } == true ? "its file system is full" : nil
  }

  /// Returns why a local libvirt could not create a pool at this path, or nil for a remote libvirt.
  package func obstacleToPool(of hypervisor: HypervisorSpec) -> String? {
    guard hypervisor.isLocal else { return nil }
    let isDenied = hypervisor.isSession && !isWritable
    return defect ?? (isDenied ? "qemu:///session runs as this user, who cannot write there" : nil)
  }

  package var isWritable: Bool { unsafe access(nearest, W_OK | X_OK) == 0 }

  /// The free space that is available to unprivileged users.
  package var room: ByteCount? {
    var facts = statvfs()
    guard unsafe statvfs(nearest, &facts) == 0 else { return nil }
    let (bytes, isTooMuch) = UInt64(facts.f_bavail).multipliedReportingOverflow(
      by: UInt64(facts.f_frsize))
    return ByteCount(bytes: isTooMuch ? .max : Int64(clamping: bytes))
  }

  /// Returns the first directory along the path whose mode denies access to the account. `hasList`
  /// is true if it has an access control list, which may grant access anyway.
  package func barrier(for account: HostFacts.Account) -> (directory: String, hasList: Bool)? {
    guard account.user != 0 else { return nil }
    for directory in ancestors + DirectoryInfo(path: resolved).ancestors {
      var facts = stat()
      guard unsafe stat(directory, &facts) == 0 else { return (directory, false) }
      if Self.rights(of: account, facts) & 1 == 0 { return (directory, Self.hasList(directory)) }
    }
    return nil
  }

  /// Returns nil unless the file's mode denies reading or writing to the account. Otherwise,
  /// returns whether the file has an access control list, which may grant access anyway.
  package func deniesReadingOrWriting(to account: HostFacts.Account) -> Bool? {
    var facts = stat()
    guard account.user != 0, unsafe stat(path, &facts) == 0,
      Self.rights(of: account, facts) & 6 != 6
    else { return nil }
    return Self.hasList(path)
  }

  /// Returns the three permission bits that apply to the account. Supplementary groups count,
  /// because libvirt gives QEMU all groups of its user.
  private static func rights(of account: HostFacts.Account, _ facts: stat) -> mode_t {
    if facts.st_uid == account.user { return facts.st_mode >> 6 & 7 }
    let isInGroup = groups(of: account).contains(facts.st_gid)
    return (facts.st_mode >> (isInGroup ? 3 : 0)) & 7
  }

  static func groups(of account: HostFacts.Account) -> [gid_t] {
    let own = gid_t(clamping: account.group)
    var groups = Array(repeating: own, count: 256)
    var count = Int32(groups.count)
    // Start from the primary group in passwd, as virGetGroupList does. On Debian that group is
    // `kvm`, but libvirt reports another.
    if let user = unsafe getpwuid(uid_t(clamping: account.user))?.pointee {
      _ = unsafe getgrouplist(user.pw_name, user.pw_gid, &groups, &count)
    }
    return groups + [own]
  }

  private static func hasList(_ directory: String) -> Bool {
    let facts = try? FileManager.default.attributesOfItem(atPath: directory)
    let extended = facts?[FileAttributeKey(rawValue: "NSFileExtendedAttributes")]
    return (extended as? [String: Data])?["system.posix_acl_access"] != nil
  }
}
