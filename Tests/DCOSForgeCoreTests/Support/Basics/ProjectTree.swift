/// The checkout that the tests were compiled from.
enum ProjectTree {
  /// The directory of `Package.swift`, without a trailing slash.
  static let root = "/" + #filePath.split(separator: "/").dropLast(5).joined(separator: "/")

  /// The directory of the tests.
  static let tests = root + "/Tests/DCOSForgeCoreTests"
}
