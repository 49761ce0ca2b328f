package enum ToolVersion {
  /// The version number, which ends in `-dev` until it is released.
  package static let number = "0.7.0-dev"
}
