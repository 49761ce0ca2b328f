package import ForgeModel
import ForgePrograms
internal import Glibc
internal import Subprocess
internal import SystemPackage

/// The kernel and initrd for direct kernel boot, which can be checked only on a local hypervisor.
package enum BootFiles {
  private enum Role: String {
    case kernel = "image.kernel"
    case initrd = "image.initrd"
  }

  private static let decompressors: [FileFormat: String] = [
    .gzip: "gzip", .xz: "xz", .bzip2: "bzip2", .zstd: "zstd",
  ]

  package static func faults(of spec: ClusterSpec) async -> [ForgeError] {
    let local = spec.hypervisors.filter(\.isLocal)
    guard !local.isEmpty else { return [] }
    // A URI with an explicit socket may lead to a container or another host, so the files need not
    // exist locally.
    let mustExist = local.contains { !$0.uri.contains("socket=") }
    var faults: [ForgeError] = []
    for case (let role, let path?) in [
      (Role.kernel, spec.image.kernel), (.initrd, spec.image.initrd),
    ] {
      if let fault = await fault(role, at: path, mustExist: mustExist) { faults.append(fault) }
    }
    return faults
  }

  private static func fault(_ role: Role, at path: String, mustExist: Bool) async -> ForgeError? {
    let key = role.rawValue
    func fault(_ text: String) -> ForgeError {
      ForgeError(
        .configuration, "\(key) \(text)", on: path,
        next: [
          .external(.provideFile, "copy the right file to that path"), .edit("correct \(key)"),
        ]
      )
    }
    do {
      let file = try FileDescriptor.open(
        FilePath(path), .readOnly, options: [.nonBlocking, .closeOnExec])
      defer { try? file.close() }
      var status = stat()
      guard unsafe fstat(file.rawValue, &status) == 0, status.st_mode & S_IFMT == S_IFREG else {
        return fault("is not a regular file")
      }
      let head = try Artifacts.head(of: file, path, what: key)
      let structure = FileStructure(file: file, size: UInt64(status.st_size), head: head)
      if let other = mismatch(of: structure, with: role) { return fault("is \(other)") }
      let damage = role == .kernel ? structure.damage : try await damage(ofInitrd: structure)
      return damage?.error(key, on: path)
    } catch Errno.noSuchFileOrDirectory where mustExist {
      return fault("was not found")
    } catch {
      // Other errors are not reported, because libvirt may be able to read a file that the current
      // user cannot.
      return nil
    }
  }

  /// Returns what the file is instead if it cannot serve as `role`, or nil if it is plausible.
  private static func mismatch(of file: FileStructure, with role: Role) -> String? {
    let form = FileFormat(head: file.head)
    if [.empty, .zeros, .markup, .pointer, .qcow2].contains(form) { return form.rawValue }
    guard role == .kernel else { return file.isKernel ? "a kernel" : nil }
    if decompressors[form] != nil || file.isCPIO {
      return "an initrd, or compressed"
    }
    // The magic number is documented in Linux's Documentation/arch/arm64/booting.rst.
    return file.head.dropFirst(0x38).starts(with: "ARMd".utf8) ? "an arm64 kernel" : nil
  }

  /// Checks an initrd: any number of plain cpio archives, such as microcode, then a compressed one.
  private static func damage(ofInitrd initrd: FileStructure) async throws -> FileStructure.Damage? {
    guard let offset = initrd.endOfCPIOArchives else { return .truncated }
    guard let program = decompressors[FileFormat(head: initrd.read(8, at: offset))] else {
      return nil
    }
    try initrd.file.seek(offset: Int64(offset), from: .start)
    // Only xz needs an option to ignore data after its stream, such as a boot configuration.
    let options = program == "xz" ? ["-t", "--single-stream"] : ["-t"]
    let result = try await Subprocess.run(
      .program(program, options),
      input: .fileDescriptor(initrd.file, closeAfterSpawningProcess: false), output: .discarded,
      error: .string(limit: 1 << 16))
    return FileStructure.Damage(reportedIn: result.standardError)
  }
}
