import Testing

@testable import ForgeFiles
@testable import ForgeNodeProtocol
@testable import ForgeSupport

/// Tests of the UUIDs in the tree that ZooKeeper would load from its files.
@Suite struct ZooKeeperContentTests {
  private static func uuid(_ number: Int) -> String {
    "0000000\(number)-00ab-4000-8000-0123456789ef"
  }

  private func integer(_ value: Int, bytes: Int = 4) -> [UInt8] {
    (0..<bytes).reversed().map { UInt8(truncatingIfNeeded: value >> (8 * $0)) }
  }

  private func buffer(_ bytes: some Collection<UInt8>) -> [UInt8] { integer(bytes.count) + bytes }

  private func checksum(_ bytes: [UInt8]) -> [UInt8] {
    let sums = bytes.reduce((low: 1, high: 0)) { sums, byte in
      let low = (sums.low + Int(byte)) % 65521
      return (low, (sums.high + low) % 65521)
    }
    return integer(sums.high << 16 | sums.low, bytes: 8)
  }

  private func snapshot(_ znodes: [String: Int]) -> [UInt8] {
    var body = Array("ZKSN".utf8) + [UInt8](repeating: 0, count: 20)
    for (path, number) in [("", 0)] + znodes.map({ ($0.key, $0.value) }) {
      body += buffer(path.utf8) + buffer((number == 0 ? "" : "a#b#" + Self.uuid(number)).utf8)
      body += [UInt8](repeating: 0, count: 68)
    }
    body += buffer("/".utf8)
    return body + checksum(body) + buffer("/".utf8)
  }

  private typealias Operation = (type: Int, fields: [UInt8])

  private func set(_ path: String, _ number: Int) -> Operation {
    (5, buffer(path.utf8) + buffer(Self.uuid(number).utf8) + integer(1))
  }

  private func create(_ path: String, _ number: Int) -> Operation {
    (1, buffer(path.utf8) + buffer(Self.uuid(number).utf8) + integer(0) + [0] + integer(1))
  }

  private func multi(_ parts: Operation...) -> Operation {
    (14, integer(parts.count) + parts.flatMap { integer($0.type) + buffer($0.fields) })
  }

  private func log(from first: Int, _ operations: Operation...) -> [UInt8] {
    var file = Array("ZKLG".utf8) + [UInt8](repeating: 0, count: 12)
    for (zxid, operation) in zip(first..., operations) {
      var record = [UInt8](repeating: 0, count: 12) + integer(zxid, bytes: 8) + integer(0, bytes: 8)
      record += integer(operation.type) + operation.fields
      file += checksum(record) + buffer(record) + Array("B".utf8)
    }
    return file
  }

  @Test(arguments: [1, 7, 4096])
  func onlyTheLastContentOfEachZnodeCounts(chunkSize: Int) {
    let files: [(ZooKeeperData.File, [UInt8])] = [
      (.log(5), log(from: 5, set("/changed", 5), multi(create("/failed", 6), (-1, integer(-110))))),
      (.snapshot(1), snapshot(["/older": 7])),
      (.snapshot(2), snapshot(["/kept": 1, "/deleted": 2, "/changed": 3])),
      (
        .log(2),
        log(
          from: 2, set("/kept", 8), (2, buffer("/deleted".utf8)),
          multi(create("/new", 4), set("/changed", 9)))
      ),
    ]
    var data = ZooKeeperData()
    for (file, bytes) in files {
      for start in stride(from: 0, to: bytes.count, by: chunkSize) {
        data.read(
          bytes[start...].prefix(chunkSize), of: file, isLast: start + chunkSize >= bytes.count)
      }
    }
    #expect(data.integrity == .intact)
    #expect(data.uuids == Set([1, 4, 5].map(Self.uuid)))
  }

  @Test(arguments: ["", "-", "a-", "--------", "{\"id\":\"my-app#data#"])
  func uuidIsFoundWhateverSurroundsIt(text: String) {
    #expect(ArraySlice((text + Self.uuid(1) + text).utf8).uuids == [Self.uuid(1)])
    #expect(ArraySlice((text + Self.uuid(1).dropLast()).utf8).uuids.isEmpty)
  }
}
