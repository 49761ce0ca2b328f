import ForgeModel
package import ForgeWorkflows

package struct KeyListingRecord: Encodable, Sendable {
  package struct Key: Encodable, Sendable {
    package var fingerprint: String
    package var type: String
    package var comment: String
    package var options: String?
    package var origin: String
    /// The fingerprint of the key with which a state directory was adopted.
    package var sponsor: String?
    package var nodes: [String]
  }

  package var schema = 1
  package var cluster: String
  package var keys: [Key]
  /// The nodes whose keys could not be read.
  package var unread: [String]

  package init(cluster: String, _ listing: KeyListing) {
    self.cluster = cluster
    keys = listing.entries.map { entry in
      Key(
        fingerprint: entry.key.fingerprint, type: entry.key.type,
        comment: String(entry.key.comment.drop(while: \.isWhitespace)), options: entry.key.options,
        origin: entry.origin.rawValue, sponsor: entry.key.sponsor,
        nodes: entry.nodes.map(\.description))
    }
    unread = listing.unread.map(\.node.description)
  }
}
