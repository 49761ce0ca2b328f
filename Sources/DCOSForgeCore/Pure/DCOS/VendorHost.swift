/// A host of the vendor that packages and apps download from.
package enum VendorHost: String, CaseIterable, Sendable {
  case downloads = "downloads.mesosphere.com"
  /// Cosmos's default package repository.
  case catalog = "universe.mesosphere.com"
  case formerDownloads = "downloads.mesosphere.io"
  case releases = "downloads.dcos.io"

  /// Whether its shutdown is on record; the others are only probably gone.
  ///
  /// In d2iq-archive/universe#2638, users report both as down, and the vendor confirms it on
  /// 2023-08-08.
  package var isKnownGone: Bool { self == .downloads || self == .catalog }

  /// The hosts that a URL or a command line names, with or without a scheme.
  ///
  /// The name as part of a path does not count: mirrors keep it there.
  package static func named(in text: String) -> [VendorHost] {
    let slash = UInt8(ascii: "/")
    let words = text.lowercased().utf8.split { !wordBytes.contains($0) }
    return words.compactMap { word -> VendorHost? in
      let rest = word.dropFirst(word.starts(with: [slash, slash]) ? 2 : 0)
      let host = rest.prefix(while: { $0 != slash })
      return VendorHost(rawValue: String(decoding: host, as: UTF8.self))
    }
  }

  private static let wordBytes = Set("abcdefghijklmnopqrstuvwxyz0123456789.-_/".utf8)
}
