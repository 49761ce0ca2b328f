import ForgeDCOS
import ForgeModel
import ForgeSupport

/// A large input file that a run uploads to the hypervisor or to the bootstrap node.
package enum Artifact: Sendable {
  case image
  case installer
  case nginxArchive

  var name: String {
    switch self {
    case .image: "the node image"
    case .installer: "the DC/OS installer"
    case .nginxArchive: "the nginx archive"
    }
  }

  var key: String {
    switch self {
    case .image: "image.source"
    case .installer: "dcos.installer.source"
    case .nginxArchive: "dcos.nginx.archive"
    }
  }

  var checksumKey: String {
    self == .nginxArchive ? key + "_sha256" : key.replacing(".source", with: ".sha256")
  }

  /// The end of the advice for an unavailable file, which says where else to get a copy.
  var recovery: String {
    switch self {
    case .image: "; the pool directory of an existing cluster has a copy, base-*.qcow2"
    case .installer:
      "; \(dcosforge: "recover-installer") rebuilds it from a cluster that runs this version"
    case .nginxArchive: ""
    }
  }

  var wanted: String {
    switch self {
    case .image: "a qcow2 image"
    case .installer: "the version's dcos_generate_config.sh, a script with an embedded archive"
    case .nginxArchive: "a `docker save` archive"
    }
  }

  /// Returns whether the file may have the format. `docker load` handles gzip, bzip2 and xz itself.
  func accepts(_ form: FileFormat) -> Bool {
    switch self {
    case .image: form == .qcow2
    case .installer: form == .installer
    case .nginxArchive: [.tar, .gzip, .bzip2, .xz].contains(form)
    }
  }
}

/// The format of a file, according to its first bytes.
enum FileFormat: String, CaseIterable {
  case empty = "empty"
  case zeros = "filled with zeros"
  case qcow2 = "a qcow2 image"
  case dependentImage = "a qcow2 image that depends on another file"
  case disk = "a disk image in another format"
  case disc = "an ISO image"
  case xz = "compressed with xz"
  case gzip = "compressed with gzip"
  case bzip2 = "compressed with bzip2"
  case zstd = "compressed with zstd"
  case zip = "a zip archive"
  case tar = "a tar archive"
  case installer = "an installer"
  case script = "a script without an archive"
  case markup = "a web page"
  case pointer = "a Git LFS pointer"
  case unknown = "in an unknown format"

  /// The number of bytes that identify a file. An ISO image's signature comes after 32 KiB.
  static let headLength = 34 << 10

  /// The signatures from the magic files of file(1) and from QEMU's docs/interop/qcow2.txt. The
  /// first match wins, and the order matters, because an ISO image may begin like a disk image.
  private static let signatures: [(form: FileFormat, offset: Int, bytes: [UInt8])] = [
    (.disk, 0, [0x51, 0x46, 0x49, 0xFB, 0, 0, 0, 1]),  // qcow, version 1
    (.qcow2, 0, [0x51, 0x46, 0x49, 0xFB]),
    (.xz, 0, [0xFD, 0x37, 0x7A, 0x58, 0x5A, 0]),
    (.gzip, 0, [0x1F, 0x8B]),
    (.bzip2, 0, Array("BZh".utf8)),
    (.zstd, 0, [0x28, 0xB5, 0x2F, 0xFD]),
    (.zip, 0, [0x50, 0x4B, 3, 4]),
    (.script, 0, Array("#!".utf8)),
    (.pointer, 0, Array("version https://git-lfs.github.com/spec/".utf8)),
    (.tar, 257, Array("ustar".utf8)),
    (.disc, 32_769, Array("CD001".utf8)),
    (.disk, 0, Array("KDMV".utf8)),
    (.disk, 0, Array("vhdxfile".utf8)),
    (.disk, 0, Array("conectix".utf8)),
    (.disk, 64, [0x7F, 0x10, 0xDA, 0xBE]),
    (.disk, 510, [0x55, 0xAA]),
    (.disk, 512, Array("EFI PART".utf8)),
  ]

  /// Identifies the format from the first ``headLength`` bytes, or all of a shorter file.
  init(head: [UInt8]) {
    let sign = Self.signatures.first { head.dropFirst($0.offset).starts(with: $0.bytes) }
    switch sign?.form {
    case .qcow2: self = Self.needsAnotherFile(head) ? .dependentImage : .qcow2
    case .script: self = InstallerHeader(head) != nil ? .installer : .script
    case .some(let form): self = form
    case nil:
      let text = head.drop { $0 == 0xEF || $0 == 0xBB || $0 == 0xBF || $0 <= 0x20 }
      if head.isEmpty {
        self = .empty
      } else if head.allSatisfy({ $0 == 0 }) {
        self = .zeros
      } else {
        self = text.first == UInt8(ascii: "<") ? .markup : .unknown
      }
    }
  }

  /// Returns whether a qcow2 image has a backing file or an external data file. Bytes 8 to 15 hold
  /// the offset of the backing file's name. From version 3 on, bit 2 of the field at bytes 72 to 79
  /// indicates an external data file.
  private static func needsAnotherFile(_ head: [UInt8]) -> Bool {
    let hasBacking = head.dropFirst(8).prefix(8).contains { $0 != 0 }
    let hasDataFile = head.count > 79 && head[7] >= 3 && head[79] & 4 != 0
    return hasBacking || hasDataFile
  }

  /// Returns a qcow2 image's virtual size, or nil if the header is short or the size impossible.
  static func virtualSize(ofImage head: [UInt8]) -> ByteCount? {
    guard head.count > 31 else { return nil }
    return Int64(exactly: head[24..<32].bigEndianNumber).map(ByteCount.init(bytes:))
  }

  /// A shell command that unpacks this format, regardless of the file's extension.
  private var unpacker: String? {
    switch self {
    case .xz: "xz -d <FILE >NEW"
    case .gzip: "gzip -d <FILE >NEW"
    case .bzip2: "bzip2 -d <FILE >NEW"
    case .zstd: "zstd -d <FILE >NEW"
    case .zip: "unzip FILE"
    default: nil
    }
  }

  func advice(for artifact: Artifact, from source: ArtifactSource) -> String {
    let download = source.isRemote ? "download it, " : ""
    let isPackage = source.location.lowercased().contains(/\.(box|ova|tgz|tar\.\w+)($|\?)/)
    let isCompressedTar = isPackage && unpacker != nil && self != .zip
    if artifact == .image, self == .tar || isCompressedTar {
      return "\(download)extract its disk with `tar -xf FILE`, convert that with `qemu-img convert "
        + "-O qcow2 DISK NEW` and set \(artifact.key) to NEW; it must have cloud-init"
    }
    if let unpacker {
      return "\(download)unpack it with `\(unpacker)` and set \(artifact.key) to the result"
    }
    switch (self, artifact) {
    case (.markup, _):
      return source.isRemote
        ? "the URL returns a web page: open it in a browser and use the direct download URL"
        : "a web page was saved instead of the file: download it from its direct URL"
    case (.pointer, _): return "run `git lfs pull` in its repository to fetch the content"
    case (.empty, _), (.zeros, _):
      return "a transfer was interrupted or a disk was full: download or copy the file again"
    case (.disk, .image), (.dependentImage, .image):
      return "convert it with `qemu-img convert -O qcow2 FILE NEW` and set \(artifact.key) to NEW"
    case (.script, .installer):
      return "check which file \(artifact.key) points to; if it is truncated or has CRLF line "
        + "endings, copy it again in binary mode"
    case (.disc, .image):
      return "an installation ISO is not an installed system: use a cloud image"
    default: return "check which file \(artifact.key) points to"
    }
  }
}
