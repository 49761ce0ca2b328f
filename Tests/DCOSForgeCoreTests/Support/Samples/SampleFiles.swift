/// Fake input files that are realistic only in their first bytes.
enum SampleFiles {
  /// A qcow2 version 3 header without a backing file.
  static let qcow2: [UInt8] =
    [0x51, 0x46, 0x49, 0xFB, 0, 0, 0, 3] + [UInt8](repeating: 0, count: 96)
  static let installer = "#!/bin/bash\nexit 0\n#EOF#\narchive"
}
