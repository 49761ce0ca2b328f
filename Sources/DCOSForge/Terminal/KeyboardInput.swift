import Dispatch
import Glibc

enum KeyboardInput {
  static func inputStream() -> AsyncStream<[UInt8]> {
    let (keys, continuation) = AsyncStream<[UInt8]>.makeStream()
    DispatchQueue.global().async {
      while true {
        let bytes = unsafe [UInt8](unsafeUninitializedCapacity: 4096) { room, count in
          count = unsafe max(0, read(STDIN_FILENO, room.baseAddress, room.count))
        }
        guard !bytes.isEmpty, case .enqueued = continuation.yield(bytes) else { break }
      }
      continuation.finish()
    }
    return keys
  }
}
