import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgeSupport
internal import SystemPackage

/// A file's own headers and tables, which reveal damage without a checksum. An unknown or
/// unreadable structure does not count as damaged.
struct FileStructure {
  enum Damage: String, Codable {
    case truncated
    case malformed = "corrupt"
    case encrypted
    case corrupt = "marked as corrupt"

    /// Recognizes damage in the error output of a decompressor or of tar. The decompressor's
    /// messages take precedence, because tar sees only that its input has ended.
    init?(reportedIn errors: String) {
      let signatures: [(text: String, damage: Damage)] = [
        ("unexpected end of", .truncated), ("ends unexpectedly", .truncated),
        ("premature end", .truncated), ("invalid compressed data", .malformed),
        ("data is corrupt", .malformed), ("data integrity error", .malformed),
        ("unexpected eof", .truncated), ("not look like a tar archive", .malformed),
        ("skipping to next header", .malformed),
      ]
      let errors = errors.lowercased()
      guard let sign = signatures.first(where: { errors.contains($0.text) }) else { return nil }
      self = sign.damage
    }

    func error(_ what: String, on place: String) -> ForgeError {
      let advice =
        switch self {
        case .truncated, .malformed: "download or copy the file again"
        case .encrypted: "decrypt it with `qemu-img convert`, or use another image"
        case .corrupt: "download it again, or repair a copy with `qemu-img check -r all FILE`"
        }
      return ForgeError(
        .configuration, "\(what) is \(rawValue)", on: place,
        next: [.external(.provideFile, advice)])
    }
  }

  let file: FileDescriptor
  let size: UInt64
  let head: [UInt8]

  var damage: Damage? {
    switch FileFormat(head: head) {
    case .qcow2: imageDamage
    case .installer: installerDamage
    case .tar: tarDamage(from: 0)
    default: isKernelTruncated ? .truncated : nil
    }
  }

  func read(_ count: UInt64, at offset: UInt64) -> [UInt8] {
    var bytes = [UInt8](repeating: 0, count: Int(count))
    let found = try? unsafe bytes.withUnsafeMutableBytes {
      try unsafe file.read(fromAbsoluteOffset: Int64(clamping: offset), into: $0)
    }
    return Array(bytes.prefix(found ?? 0))
  }

  private func lacks(_ count: UInt64, at offset: UInt64) -> Bool {
    count > 0 && (offset > size || count > size - offset)
  }

  // MARK: qcow2, by QEMU's docs/interop/qcow2.txt

  private static let offsetMask: UInt64 = 0x00FF_FFFF_FFFF_FE00

  /// The lowest byte of the qcow2 header's incompatible-features field.
  private var features: UInt8 { head[7] >= 3 ? head[79] : 0 }

  private var imageDamage: Damage? {
    guard head.count >= 104 else { return .truncated }
    if head[32..<36].bigEndianNumber != 0 { return .encrypted }
    if isImageTruncated { return .truncated }
    return features & 2 != 0 ? .corrupt : nil
  }

  /// The image's first sector, or nil if it is not stored in a way that is known here.
  var bootSector: BootSector? {
    guard head.count >= 105, case let bits = head[20..<24].bigEndianNumber, (9...21).contains(bits),
      let top = table(8, at: head[40..<48].bigEndianNumber).first, top & Self.offsetMask != 0,
      let entry = table(8, at: top & Self.offsetMask).first
    else { return nil }
    guard entry & (1 << 62) != 0 else {
      let offset = entry & Self.offsetMask
      return offset == 0 || entry & 1 != 0 ? nil : .plain(read(512, at: offset))
    }
    let offset = entry & ((1 << (70 - bits)) - 1)
    let cluster = read(Self.lastNeededByte(of: entry, clusterBits: bits) + 512 - offset, at: offset)
    return features & 8 != 0 && head[104] == 1 ? .zstd(cluster) : .deflated(cluster)
  }

  private var isImageTruncated: Bool {
    let bits = head[20..<24].bigEndianNumber
    guard (9...21).contains(bits) else { return false }
    let top = head[40..<48].bigEndianNumber
    let length = head[36..<40].bigEndianNumber * 8
    let refcounts = head[48..<56].bigEndianNumber
    if lacks(length, at: top) || refcounts >= size { return true }
    let blocks = table(head[56..<60].bigEndianNumber << bits, at: refcounts)
    if blocks.contains(where: { $0 & Self.offsetMask >= size }) { return true }
    // Deduplicate the L2 tables by cluster, so that the total read never exceeds the file's size.
    let tables = Set(table(length, at: top).map { (($0 & Self.offsetMask) >> bits) << bits })
    // An extended L2 entry is followed by the bitmap of its subclusters.
    let width = features & 16 != 0 ? 2 : 1
    return tables.subtracting([0]).sorted().contains { offset in
      let entries = table(1 << bits, at: offset)
      return lacks(1 << bits, at: offset)
        || stride(from: 0, to: entries.count, by: width).contains {
          Self.lastNeededByte(of: entries[$0], clusterBits: bits) >= size
        }
    }
  }

  /// Returns the offset that the file must reach for this L2 entry to be valid. As in `qemu-img
  /// check`, the file may end within its last cluster or compressed sector.
  private static func lastNeededByte(of entry: UInt64, clusterBits: UInt64) -> UInt64 {
    let isCompressed = entry & (1 << 62) != 0
    let isZero = entry & 1 != 0
    guard isCompressed else { return isZero ? 0 : entry & offsetMask }
    let offsetBits = 70 - clusterBits
    let offset: UInt64 = entry & ((1 << offsetBits) - 1)
    let furtherSectors: UInt64 = (entry << 2) >> (offsetBits + 2)
    return max(offset, (offset / 512 + furtherSectors) * 512)
  }

  /// Reads a table of big-endian 64-bit entries, up to the 32 MiB that QEMU accepts.
  private func table(_ length: UInt64, at offset: UInt64) -> [UInt64] {
    let bytes = read(min(length, 32 << 20), at: offset)
    return unsafe bytes.withUnsafeBytes { raw in
      (0..<bytes.count / 8).map {
        UInt64(bigEndian: unsafe raw.loadUnaligned(fromByteOffset: $0 * 8, as: UInt64.self))
      }
    }
  }

  // MARK: tar, by POSIX's ustar format

  private var installerDamage: Damage? {
    guard let header = InstallerHeader(head) else { return nil }
    let start = UInt64(header.length)
    let hasArchive = header.commit != nil || RecoveredInstaller.version(ofFile: head) != nil
    return hasArchive && lacks(512, at: start) ? .truncated : tarDamage(from: start)
  }

  /// Follows the tar headers from `start` to the block of zeros that ends an archive.
  private func tarDamage(from start: UInt64) -> Damage? {
    var offset = start
    var expectsHeader = false
    repeat {
      let header = read(512, at: offset)
      guard header.dropFirst(257).starts(with: "ustar".utf8) else {
        return expectsHeader && header.contains(where: { $0 != 0 }) ? .malformed : nil
      }
      let digits = header[124..<136].filter { $0 > 0x20 }
      guard let length = UInt64(String(decoding: digits, as: UTF8.self), radix: 8) else {
        return nil
      }
      // Expect another header at the computed offset only after a plain, nonempty file. A sparse
      // file, or one whose size is in a pax header, is longer than its header says.
      expectsHeader = header[156] == UInt8(ascii: "0") && length > 0
      offset += 512 + (length + 511) / 512 * 512
    } while !lacks(512, at: offset)
    return .truncated
  }

  // MARK: cpio, by Linux's Documentation/driver-api/early-userspace/buffer-format.rst

  private static let cpioMagic = "070701".utf8

  var isCPIO: Bool { head.starts(with: Self.cpioMagic) }

  /// The offset after the leading cpio archives and their padding, or nil if one is truncated.
  var endOfCPIOArchives: UInt64? {
    var offset: UInt64 = 0
    while offset < size {
      let header = read(512, at: offset)
      func field(_ start: Int) -> UInt64? {
        UInt64(String(decoding: header.dropFirst(start).prefix(8), as: UTF8.self), radix: 16)
      }
      if header.first == 0 {
        offset += UInt64(header.prefix { $0 == 0 }.count)
        continue
      }
      guard header.starts(with: Self.cpioMagic) else { return offset }
      guard header.count >= 110 else { return nil }
      guard let length = field(54), let name = field(94) else { return offset }
      let data = (offset + 110 + name + 3) / 4 * 4
      offset = data + length
      if offset > size { return nil }
    }
    return offset
  }

  // MARK: bzImage, by Linux's Documentation/arch/x86/boot.rst

  var isKernel: Bool { head.count > 0x207 && head[0x202...].starts(with: "HdrS".utf8) }

  private var isKernelTruncated: Bool {
    guard isKernel, head[0x206] >= 4 else { return false }
    let setup = (UInt64(head[0x1F1]) + 1) * 512
    // The header gives the kernel's size in units of 16 bytes, rounded up.
    return setup + head[0x1F4..<0x1F8].reversed().bigEndianNumber * 16 > size + 15
  }
}
