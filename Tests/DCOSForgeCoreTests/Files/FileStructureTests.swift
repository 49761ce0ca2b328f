import Foundation
import Testing

@testable import ForgeFiles
@testable import ForgeModel
@testable import ForgePlanning
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples

/// Tests of the checks of a file's internal structure.
@Suite(.limited(.io)) struct FileStructureTests {
  private let scratch: Scratch

  init() throws { scratch = try Scratch() }

  private func fetch(_ bytes: some Sequence<UInt8>, as artifact: Artifact) async throws
    -> LocalArtifact
  {
    let path = scratch.file(UUID().uuidString)
    try Data(bytes).write(to: URL(filePath: path))
    return try await Artifacts(cache: scratch.file("cache"))
      .fetch(ArtifactSource(path), as: artifact)
  }

  /// Returns a qcow2 image of five 1 KiB clusters: header, refcount table, L1, L2 and data.
  private static func image(_ changes: [Int: UInt8] = [:]) -> [UInt8] {
    var bytes = SampleFiles.qcow2 + [UInt8](repeating: 0, count: 5120 - 104)
    let fields: [Int: UInt8] = [23: 10, 39: 1, 46: 8, 54: 4, 59: 1, 2054: 12, 3078: 16]
    for (offset, byte) in fields.merging(changes, uniquingKeysWith: { $1 }) { bytes[offset] = byte }
    return bytes
  }

  /// The compressed cluster is one stored block of deflate (RFC 1951, section 3.2.4).
  @Test(
    arguments: [false, true],
    [(0xEE, 0, true), (0xEE, 0xEB, false), (0x83, 0, false)] as [(UInt8, UInt8, Bool)])
  func anImageWithAGPTAndNoBootCodeBootsOnlyFromUEFI(
    isCompressed: Bool, disk: (type: UInt8, code: UInt8, isUEFI: Bool)
  ) async throws {
    let start = isCompressed ? 4101 : 4096
    var changes = [start: disk.code, start + 450: disk.type]
    if isCompressed {
      changes.merge([3072: 0x50, 4096: 1, 4098: 2, 4099: 0xFF, 4100: 0xFD]) { $1 }
    }
    let image = try await fetch(Self.image(changes), as: .image)
    #expect(image.bootsOnlyFromUEFI == disk.isUEFI)
    var spec = Samples.spec
    #expect((image.fault(for: spec)?.summary.contains("UEFI") == true) == disk.isUEFI)
    spec.image.kernel = "/boot/vmlinuz"
    #expect(image.fault(for: spec) == nil)
  }

  private static let manifest = [
    "manifest.json": #"[{"Config": "c.json", "RepoTags": ["docker.io/library/nginx:latest"]}]"#
  ]

  private func archive(_ options: String = "-cf", of files: [String: String] = manifest)
    async throws -> [UInt8]
  {
    for (name, text) in files { try Data(text.utf8).write(to: URL(filePath: scratch.file(name))) }
    _ = try await LocalProgram.run(
      ["/bin/tar", options, "archive"] + files.keys.sorted(), directory: scratch.path)
    return Array(try Data(contentsOf: URL(filePath: scratch.file("archive"))))
  }

  @Test(arguments: [4, 1024, 2050, 3500, 4096]) func truncatedQcow2ImageIsDetected(size: Int)
    async throws
  {
    #expect(try await fetch(Self.image(), as: .image).damage == nil)
    let found = try await fetch(Self.image().prefix(size), as: .image)
    #expect(found.damage?.summary == "the node image is truncated")
  }

  @Test func qcow2ImageIsTruncatedIfACompressedClusterLacksItsLastSector() async throws {
    let image = Self.image([3072: 0x50])
    #expect(try await fetch(image.prefix(4609), as: .image).damage == nil)
    #expect(try await fetch(image.prefix(4608), as: .image).damage != nil)
  }

  @Test(arguments: [(35, "encrypted"), (79, "marked as corrupt")])
  func encryptedOrCorruptFlagInAQcow2HeaderIsReported(offset: Int, text: String) async throws {
    let found = try await fetch(Self.image([offset: 2]), as: .image)
    #expect(found.damage?.summary == "the node image is \(text)")
  }

  @Test func installerFileRevealsItsVersionAndEditionAndIsReportedAsDamagedIfTruncated()
    async throws
  {
    let script = "#!/bin/bash\n# variant: ee\n: dcos-genconf.98026513dca295f990-0.tar\n#EOF#\n"
    let installer = Array(script.utf8) + (try await archive())
    let found = try await fetch(installer, as: .installer)
    #expect(found.publishedVersion == DCOSVersion(2, 2, 1))
    #expect(found.isEnterprise && found.damage == nil)
    for size in [0, 100, 520] {
      #expect(try await fetch(installer.prefix(script.count + size), as: .installer).damage != nil)
    }
    let unknown = try await fetch(SampleFiles.installer.utf8, as: .installer)
    #expect(unknown.fault(for: Samples.spec) == nil)
  }

  @Test(arguments: ["-cf", "-czf"])
  func nginxArchiveIsRejectedIfItLacksTheConfiguredImageOrIsTruncated(options: String) async throws
  {
    let bytes = try await archive(options)
    var spec = Samples.spec
    for (image, isThere) in [("nginx", true), ("nginx:1.25", false), ("sha256:00", true)] {
      spec.dcos.nginxImage = image
      let fault = try await fetch(bytes, as: .nginxArchive).fault(for: spec)
      #expect((fault == nil) == isThere)
    }
    #expect(try await fetch(bytes.dropLast(20).prefix(520), as: .nginxArchive).damage != nil)
  }

  @Test(arguments: ["amd64", "arm64"]) func nginxArchiveForAnotherArchitectureIsReported(
    name: String
  )
    async throws
  {
    var files = Self.manifest
    files["c.json"] = #"{"architecture": "\#(name)"}"#
    let bytes = try await archive(of: files)
    // The archive is fetched twice, so that the second result comes from dcosforge's cache of
    // files.
    for _ in 1...2 {
      let summary = try await fetch(bytes, as: .nginxArchive).damage?.summary
      #expect(
        summary == (name == "amd64" ? nil : "the nginx archive has an image for arm64, not amd64"))
    }
  }

  /// `docker export` writes a root file system. Before 1.10, `docker save` wrote no manifest.
  @Test(arguments: [
    (["nginx.conf": "{}"], false), (["repositories": "https://"], false),
    (["repositories": "{}"], true),
  ])
  func nginxArchiveWithoutAManifestIsValidOnlyInTheOldDockerSaveFormat(
    files: [String: String], isValid: Bool
  ) async throws {
    let found = try await fetch(archive(of: files), as: .nginxArchive)
    #expect((found.damage == nil) == isValid)
  }

  @Test(arguments: [".", "nginx"]) func nginxArchiveMustHaveItsManifestAtTheTopLevel(parent: String)
    async throws
  {
    _ = try await archive()
    _ = try await LocalProgram.run(
      ["/bin/tar", "-cf", "repacked", "--transform=s,^,\(parent)/,", "manifest.json"],
      directory: scratch.path)
    let bytes = try Data(contentsOf: URL(filePath: scratch.file("repacked")))
    let found = try await fetch(bytes, as: .nginxArchive)
    #expect((found.damage == nil) == (parent == "."))
  }

  @Test func versionOfAnUnsupportedInstallerIsRecognized() async throws {
    let script = "#!/bin/bash\n: dcos-genconf.14509fe1e7899f4395-0.tar\n#EOF#\n"
    #expect(try await fetch(script.utf8, as: .installer).publishedVersion == DCOSVersion(1, 7, 0))
  }

  @Test func installerAppendedToAPartialDownloadIsReportedAsCorrupt() async throws {
    let script = Array("#!/bin/bash\n#EOF#\n".utf8)
    let installer = script + (try await archive())
    let partial = Array(installer.prefix(script.count + 1000))
    let found = try await fetch(partial + installer, as: .installer)
    #expect(found.damage?.summary == "the DC/OS installer is corrupt")
  }

  @Test func nginxArchiveWithAWrongCRCIsReportedAsCorrupt() async throws {
    var bytes = try await archive("-czf")
    // The last eight bytes of a gzip file are the CRC and the length (RFC 1952).
    bytes[bytes.count - 8] ^= 1
    let found = try await fetch(bytes, as: .nginxArchive)
    #expect(found.damage?.summary == "the nginx archive is corrupt")
  }

  @Test func readingAnUnpackedBackupAdvisesUsingTheArchive() async throws {
    try Data("{}".utf8).write(to: URL(filePath: scratch.file("MANIFEST.json")))
    let error = await #expect(throws: ForgeError.self) {
      _ = try await BackupArchive.read(scratch.path)
    }
    #expect(error?.advice.contains("not unpacked") == true)
  }

  private static let kernel = [UInt8](repeating: 0, count: 0x202) + Array("HdrS".utf8) + [15, 2]

  /// Returns a cpio entry in the `newc` format: a header, the name, and `size` bytes of content.
  private static func cpioEntry(_ name: String, size: Int = 0) -> [UInt8] {
    let fields = [0, 0, 0, 0, 0, 0, size, 0, 0, 0, 0, name.count + 1, 0]
    let text = "070701" + fields.map { String(format: "%08X", $0) }.joined() + name
    return Array(text.utf8) + repeatElement(0, count: 4 - text.count % 4)
      + repeatElement(1, count: size)
  }

  private static let cpio =
    cpioEntry("init", size: 400) + cpioEntry("TRAILER!!!") + repeatElement(0, count: 1000)

  private func bootFileErrors(
    kernel: [UInt8] = kernel + repeatElement(0, count: 512), initrd: [UInt8]
  )
    async throws -> [String]
  {
    var spec = Samples.spec
    spec.image.kernel = scratch.file("kernel")
    spec.image.initrd = scratch.file("initrd")
    spec.hypervisors[0].uri = "qemu:///system"
    try Data(kernel).write(to: URL(filePath: scratch.file("kernel")))
    try Data(initrd).write(to: URL(filePath: scratch.file("initrd")))
    return await BootFiles.faults(of: spec).map(\.summary)
  }

  @Test func truncatedInitrdIsDetected() async throws {
    let compressed = try await archive("-czf")
    for initrd in [Self.cpio, compressed, Self.cpio + compressed] {
      #expect(try await bootFileErrors(initrd: initrd) == [])
    }
    let cut = [300, 560, 630].map { Array(Self.cpio.prefix($0)) }
    for initrd in cut + [compressed.dropLast(20), Self.cpio + compressed.dropLast(20)] {
      #expect(try await bootFileErrors(initrd: initrd) == ["image.initrd is truncated"])
    }
  }

  @Test func swappedKernelAndInitrdOrAnArm64KernelAreDetected() async throws {
    let swapped = try await bootFileErrors(kernel: Self.cpio, initrd: Self.kernel)
    #expect(swapped.first?.hasPrefix("image.kernel is an initrd") == true)
    #expect(swapped.last == "image.initrd is a kernel")
    let arm = Array(repeatElement(1, count: 0x38)) + "ARM".utf8 + [0x64]
    #expect(
      try await bootFileErrors(kernel: arm, initrd: Self.cpio) == [
        "image.kernel is an arm64 kernel"
      ])
  }

  @Test func kernelAndInitrdAreCheckedOnlyWhenTheHypervisorIsLocal() async throws {
    var kernel = Self.kernel
    kernel[0x1F5] = 1
    try Data(kernel).write(to: URL(filePath: scratch.file("kernel")))
    var spec = Samples.spec
    spec.image.kernel = scratch.file("kernel")
    spec.image.initrd = scratch.file("initrd")
    spec.hypervisors[0].uri = "qemu:///system"
    let summaries = await BootFiles.faults(of: spec).map(\.summary)
    #expect(summaries == ["image.kernel is truncated", "image.initrd was not found"])
    spec.image.initrd = scratch.path
    #expect(await BootFiles.faults(of: spec).last?.summary == "image.initrd is not a regular file")
    spec.hypervisors[0].uri = "qemu+ssh://host/system"
    #expect(await BootFiles.faults(of: spec).isEmpty)
  }

  @Test(arguments: ["node.box", "node.ova"]) func adviceForABoxOrOVAImageIsToUnpackItWithTar(
    name: String
  ) {
    #expect(FileFormat.gzip.advice(for: .image, from: ArtifactSource(name)).contains("tar -xf"))
  }

  @Test func blockingHelperRunsItsWorkOutsideAnySwiftTask() async throws {
    let isInTask = try await blocking { unsafe withUnsafeCurrentTask { unsafe $0 != nil } }
    #expect(!isInTask)
  }
}
