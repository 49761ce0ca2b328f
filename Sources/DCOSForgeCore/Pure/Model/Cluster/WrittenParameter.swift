/// A DC/OS configuration parameter as it is written in the YAML file.
package struct WrittenParameter: Hashable, Sendable {
  package var name: String
  /// These are the lines of the parameter's value in the YAML file: the text after the colon,
  /// followed by its continuation lines. Comments are omitted.
  package var lines: [String]
  /// This is true if the value contains a mapping, or text whose line breaks are significant.
  package var isCompound: Bool
  /// This is the value as DC/OS interprets it, regardless of YAML spelling, or nil if DC/OS cannot
  /// parse it.
  package var value: String?

  package init(name: String, lines: [String], isCompound: Bool = false) {
    self.name = name
    self.lines = lines
    self.isCompound = isCompound
  }
}
