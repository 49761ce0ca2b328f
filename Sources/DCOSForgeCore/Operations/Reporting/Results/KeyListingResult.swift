import ForgeModel
import ForgeSupport
package import ForgeWorkflows

/// The table of the keys that can log in to the nodes.
package struct KeyListingResult: PrintedResult {
  private let listing: KeyListing
  package let record: KeyListingRecord

  package init(cluster: String, _ listing: KeyListing) {
    self.listing = listing
    record = KeyListingRecord(cluster: cluster, listing)
  }

  package var lines: [String] {
    var table = Table(header: ["KEY", "OWNER", "ORIGIN", "NODES"])
    for entry in listing.entries {
      let isRestricted = entry.key.options != ""
      table.add([
        entry.key.fingerprint, owner(of: entry),
        entry.origin.rawValue.replacing("-", with: " ") + (isRestricted ? ", with options" : ""),
        entry.nodes.nodeSet,
      ])
    }
    return table.lines
  }

  /// Returns the key's comment or, for a user key, that of the listed key to which it belongs.
  private func owner(of entry: KeyListing.Entry) -> String {
    let sponsor = entry.key.sponsor.flatMap { sponsor in
      listing.entries.first { $0.key.fingerprint == sponsor }
    }
    let key = (sponsor ?? entry).key
    return String(key.label.dropFirst(key.fingerprint.count + 1))
  }
}
