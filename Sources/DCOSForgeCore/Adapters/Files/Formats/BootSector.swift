import ForgePrograms
internal import Subprocess

/// The first sector of the disk in a qcow2 image.
enum BootSector {
  case plain([UInt8])
  /// The compressed qcow2 cluster that begins with the sector, and the file's bytes after it.
  case deflated([UInt8]), zstd([UInt8])

  /// Whether the disk has a GUID partition table and no BIOS boot code, or false if it is
  /// unreadable. The layout is the protective MBR of the UEFI specification, section 5.2.3.
  var bootsOnlyFromUEFI: Bool {
    get async {
      let sector = await bytes
      return sector.count >= 512 && sector[450] == 0xEE && sector[..<440].allSatisfy { $0 == 0 }
    }
  }

  private var bytes: [UInt8] {
    get async {
      switch self {
      case .plain(let bytes): bytes
      case .deflated(let bytes):
        await Self.output(of: "gzip", for: [0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 0, 3] + bytes)
      case .zstd(let bytes): await Self.output(of: "zstd", for: bytes)
      }
    }
  }

  /// Decompresses the input. The exit status is ignored, because a qcow2 cluster has no checksum
  /// and is followed by other data.
  private static func output(of program: String, for input: [UInt8]) async -> [UInt8] {
    let result = try? await Subprocess.run(
      .program(program, ["-dc"]), input: .array(input), output: .bytes(limit: 8 << 20),
      error: .discarded)
    return result?.standardOutput ?? []
  }
}
