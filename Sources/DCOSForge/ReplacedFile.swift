import ForgeFiles
import ForgeModel
import ForgeRedaction
import FoundationEssentials

/// Writes a local file atomically, and keeps a numbered copy of any different contents. A new file
/// gets `mode`. An existing one keeps its own, but gives no secret to users that did not have it.
func replaceFile(_ path: String, with bytes: [UInt8], mode: UInt16) throws(ForgeError) {
  func hasSecret(_ bytes: some Collection<UInt8>) -> Bool {
    let text = String(decoding: bytes, as: UTF8.self)
    return Redaction().settings(text) != text
  }
  let file = try AtomicFile(at: path)
  try file.write(bytes)
  let old = FileManager.default.contents(atPath: path) ?? Data()
  if let copy = try NumberedCopy.keep(path, unlessItIs: bytes) {
    Console.standard.printNote("kept the previous \(path) as \(copy)")
  }
  let others: UInt16 = hasSecret(old) ? 0o007 : 0o077
  try file.finishKeepingMode(closing: hasSecret(bytes) ? others : 0, else: mode)
}
