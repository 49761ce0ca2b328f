package import ForgeModel
internal import SystemPackage

/// The kernel and initrd of a direct boot, which can be read only for a local hypervisor.
package enum BootFiles {
  package static func faults(of spec: ClusterSpec) -> [ForgeError] {
    let local = spec.hypervisors.filter(\.isLocal)
    guard !local.isEmpty else { return [] }
    // A socket may lead to a container or another host.
    let mustExist = local.contains { !$0.uri.contains("socket=") }
    return [("image.kernel", spec.image.kernel), ("image.initrd", spec.image.initrd)]
      .compactMap { key, path in path.flatMap { fault(key, at: $0, mustExist: mustExist) } }
  }

  private static func fault(_ key: String, at path: String, mustExist: Bool) -> ForgeError? {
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
      let head = try Artifacts.head(of: file, path, what: key)
      let form = FileFormat(head: head)
      if [.empty, .zeros, .markup, .pointer, .qcow2].contains(form) {
        return fault("is \(form.rawValue)")
      }
      let size = UInt64(try file.seek(offset: 0, from: .end))
      return FileStructure(file: file, size: size, head: head).damage?.error(key, on: path)
    } catch Errno.noSuchFileOrDirectory where mustExist {
      return fault("was not found")
    } catch {
      // libvirt may read what this user may not.
      return nil
    }
  }
}
