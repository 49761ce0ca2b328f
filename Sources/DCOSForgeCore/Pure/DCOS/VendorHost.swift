/// A host of the DC/OS vendor from which packages and apps download files.
package enum VendorHost: String, CaseIterable, Sendable {
  case downloads = "downloads.mesosphere.com"
  /// The default repository of Cosmos, DC/OS's package manager.
  case catalog = "universe.mesosphere.com"
  case formerDownloads = "downloads.mesosphere.io"
  case releases = "downloads.dcos.io"

  /// Whether the vendor confirmed the shutdown (d2iq-archive/universe#2638, 2023-08-08). The other
  /// servers are probably gone too.
  package var isKnownGone: Bool { self == .downloads || self == .catalog }

  /// Returns the vendor hosts in a URL or command line, with or without a scheme. A hostname inside
  /// a URL's path is ignored, because mirrors keep the original name there.
  package static func named(in text: String) -> [VendorHost] {
    // Each of these hostnames has two dots, which most texts lack.
    guard text.utf8.count(where: { $0 == UInt8(ascii: ".") }) >= 2 else { return [] }
    let slash = UInt8(ascii: "/")
    let words = text.lowercased().utf8.split { !isInWord($0) }
    return words.compactMap { word -> VendorHost? in
      let rest = word.dropFirst(word.starts(with: [slash, slash]) ? 2 : 0)
      let host = rest.prefix(while: { $0 != slash })
      return VendorHost(rawValue: String(decoding: host, as: UTF8.self))
    }
  }

  private static func isInWord(_ byte: UInt8) -> Bool {
    switch Unicode.Scalar(byte) {
    case "a"..."z", "0"..."9", ".", "-", "_", "/": true
    default: false
    }
  }
}
