package import ForgeModel
internal import FoundationEssentials
internal import Glibc
internal import Subprocess

extension Workstation {
  /// What this machine is now, without its clock.
  package static func current() async -> Workstation {
    var missing: Set<Program> = []
    for program in Program.allCases {
      let path = try? await Executable.name(program.rawValue).resolveExecutablePath(in: .inherit)
      if path == nil { missing.insert(program) }
    }
    let table = try? String(contentsOfFile: "/proc/net/route", encoding: .utf8)
    var workstation = Workstation(missingPrograms: missing, routes: routes(in: table ?? ""))
    workstation.kvmDevice = "/dev/kvm"
    workstation.interfaces = currentInterfaces()
    workstation.temporaryDirectoryFault = temporaryDirectoryFault()
    return workstation
  }

  /// The same with what only `doctor` asks: its defects as a host, and its clock.
  package static func examined() async -> Workstation {
    var workstation = await current()
    workstation.hostDefects = hostDefects()
    workstation.isRoot = geteuid() == 0
    workstation.natRules = await natRules()
    return await workstation.withClock()
  }

  /// Several seed images are built there at once.
  private static func temporaryDirectoryFault() -> ForgeError? {
    let path = FileManager.default.temporaryDirectory.path
    return DirectoryInfo(path: path).obstacleToWriting(.mebibytes(4)).map {
      ForgeError(
        .hypervisor, "the temporary directory cannot be used", on: path, observed: $0,
        next: [.external(.freeSpace, "free up space there, or set TMPDIR to another directory")],
        code: .temporaryDirectory)
    }
  }

  /// Only root can list them.
  private static func natRules() async -> String? {
    let listings = [["iptables", "-w", "-t", "nat", "-S"], ["nft", "-t", "list", "ruleset"]]
    var rules: String?
    for words in listings where geteuid() == 0 {
      let answer = try? await Subprocess.run(
        .name(words[0]), arguments: Arguments(Array(words.dropFirst())),
        output: .string(limit: 1 << 24), error: .discarded)
      guard let answer, answer.terminationStatus.isSuccess else { continue }
      rules = (rules ?? "") + answer.standardOutput
    }
    return rules
  }

  /// The same with whether its clock is synchronized.
  package func withClock() async -> Workstation {
    var workstation = self
    let answer = try? await Subprocess.run(
      .name("timedatectl"), arguments: ["show", "--property=NTPSynchronized", "--value"],
      output: .string(limit: 4096), error: .string(limit: 4096))
    switch answer?.standardOutput.prefix(while: \.isLetter) {
    case "yes": workstation.isClockSynchronised = true
    case "no": workstation.isClockSynchronised = false
    default: workstation.clockError = answer?.standardError ?? "it could not be run"
    }
    return workstation
  }
}

/// A place in this machine's file system, which need not be there yet.
package struct DirectoryInfo {
  let path: String

  package init(path: String) { self.path = path }

  /// The folders from the top to the last one that is there.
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

  /// The parts of the path that do not exist yet.
  private var missing: [String] {
    path.split(separator: "/").dropFirst(ancestors.count - 1).map(String.init)
  }

  /// The path without symbolic links.
  package var resolved: String {
    let real = URL(filePath: nearest).resolvingSymlinksInPath().path
    return "/" + (real.split(separator: "/").map(String.init) + missing).joined(separator: "/")
  }

  /// Why not even root could create files there.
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

  /// Whether the directory exists and belongs to the user of this process.
  var isOwn: Bool {
    var facts = stat()
    return unsafe stat(path, &facts) == 0 && facts.st_uid == geteuid()
  }

  /// Under `sudo -E`, a `~/.local` that root creates would lock the user out of their own home.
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

  /// Why this process could not write that much there.
  func obstacleToWriting(_ size: ByteCount) -> String? {
    if let defect { return defect }
    guard isWritable else { return "it is not writable" }
    return room.map { $0 < size } == true ? "its file system is full" : nil
  }

  /// Why libvirt could not create a pool there, if it runs on this machine.
  package func obstacleToPool(of hypervisor: HypervisorSpec) -> String? {
    guard hypervisor.isLocal else { return nil }
    let isDenied = hypervisor.isSession && !isWritable
    return defect ?? (isDenied ? "qemu:///session runs as this user, who cannot write there" : nil)
  }

  /// Whether this process could write there.
  package var isWritable: Bool { unsafe access(nearest, W_OK | X_OK) == 0 }

  /// What an ordinary user could still write there; nil when the system does not say.
  package var room: ByteCount? {
    var facts = statvfs()
    guard unsafe statvfs(nearest, &facts) == 0 else { return nil }
    let (bytes, isTooMuch) = UInt64(facts.f_bavail).multipliedReportingOverflow(
      by: UInt64(facts.f_frsize))
    return ByteCount(bytes: isTooMuch ? .max : Int64(clamping: bytes))
  }

  /// The first folder on the way there whose mode keeps the account out, and whether it has an
  /// access control list, which may let it in; nil when it may reach the place.
  package func barrier(for account: HostFacts.Account) -> (directory: String, hasList: Bool)? {
    guard account.user != 0 else { return nil }
    for directory in ancestors + DirectoryInfo(path: resolved).ancestors {
      var facts = stat()
      guard unsafe stat(directory, &facts) == 0 else { return (directory, false) }
      if Self.rights(of: account, facts) & 1 == 0 { return (directory, Self.hasList(directory)) }
    }
    return nil
  }

  /// Nil unless the file is there and its mode keeps the account from reading or writing; then
  /// whether it has an access control list.
  package func deniesReadingOrWriting(to account: HostFacts.Account) -> Bool? {
    var facts = stat()
    guard account.user != 0, unsafe stat(path, &facts) == 0,
      Self.rights(of: account, facts) & 6 != 6
    else { return nil }
    return Self.hasList(path)
  }

  /// The three bits of a mode that apply; libvirt gives QEMU all groups of its user.
  private static func rights(of account: HostFacts.Account, _ facts: stat) -> mode_t {
    if facts.st_uid == account.user { return facts.st_mode >> 6 & 7 }
    return facts.st_mode >> (groups(of: account).contains(facts.st_gid) ? 3 : 0) & 7
  }

  static func groups(of account: HostFacts.Account) -> [gid_t] {
    let own = gid_t(clamping: account.group)
    var groups = Array(repeating: own, count: 256)
    var count = Int32(groups.count)
    // On Debian `kvm` is the user's primary group, and libvirt reports another (virGetGroupList).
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
