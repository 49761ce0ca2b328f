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
    return workstation
  }

  /// The same with what only `doctor` asks: its defects as a host, and its clock.
  package static func examined() async -> Workstation {
    var workstation = await current()
    workstation.hostDefects = hostDefects()
    workstation.isRoot = geteuid() == 0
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

  /// The routes of `/proc/net/route`: interface, destination, gateway, flags, three counts and the
  /// mask, the numbers hexadecimal and as they lie in memory.
  static func routes(in table: String) -> [Route] {
    table.split(separator: "\n").dropFirst().compactMap { line in
      let words = line.split(whereSeparator: \.isWhitespace)
      guard words.count > 7, let destination = UInt32(words[1], radix: 16),
        let mask = UInt32(words[7], radix: 16),
        let network = IPv4Network(
          address: IPv4Address(rawValue: UInt32(bigEndian: destination)),
          prefixLength: mask.nonzeroBitCount)
      else { return nil }
      return Route(interface: String(words[0]), network: network)
    }
  }
}

/// A place in this machine's file system, which need not be there yet.
package struct DirectoryInfo {
  let path: String

  package init(path: String) { self.path = path }

  /// The folders from the top to the last one that is there.
  private var ancestors: [String] {
    var folders = ["/"]
    for part in path.split(separator: "/") {
      let next = "\(folders.count == 1 ? "" : folders[folders.count - 1])/\(part)"
      guard FileManager.default.fileExists(atPath: next) else { break }
      folders.append(next)
    }
    return folders
  }

  private var nearest: String { ancestors.last ?? "/" }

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
    var (file, system) = (stat(), statvfs())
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
  package func barrier(for account: HostFacts.Account) -> (folder: String, hasList: Bool)? {
    guard account.user != 0 else { return nil }
    for folder in ancestors + DirectoryInfo(path: resolved).ancestors {
      var facts = stat()
      guard unsafe stat(folder, &facts) == 0 else { return (folder, false) }
      if Self.rights(of: account, facts) & 1 == 0 { return (folder, Self.hasList(folder)) }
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

  private static func hasList(_ folder: String) -> Bool {
    let facts = try? FileManager.default.attributesOfItem(atPath: folder)
    let extended = facts?[FileAttributeKey(rawValue: "NSFileExtendedAttributes")]
    return (extended as? [String: Data])?["system.posix_acl_access"] != nil
  }
}
