import ForgeModel
import ForgeState

/// Writes a local file atomically, and keeps a numbered copy of any different contents.
func replaceFile(_ path: String, with bytes: [UInt8], mode: UInt16) throws(ForgeError) {
  let file = try AtomicFile(at: path)
  try file.write(bytes)
  if let copy = try NumberedCopy.keep(path, unlessItIs: bytes) {
    Console.standard.printNote("kept the previous \(path) as \(copy)")
  }
  try file.finish(mode: mode)
}
