/// A DC/OS configuration parameter as it is written in the YAML file.
package struct WrittenParameter: Hashable, Sendable {
  package var name: String
  /// The text after the colon and its continuation lines, without comments.
  package var lines: [String]
  /// Whether the value contains a mapping, or text whose line breaks are significant.
  package var isCompound: Bool
  /// The value as DC/OS reads it, regardless of YAML spelling, or nil if DC/OS cannot parse it.
  package var value: String?

  package init(name: String, lines: [String], isCompound: Bool = false) {
    self.name = name
    self.lines = lines
    self.isCompound = isCompound
  }
}
