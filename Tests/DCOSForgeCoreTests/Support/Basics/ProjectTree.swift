/// Paths in the checkout from which the tests were compiled.
enum ProjectTree {
  /// The directory that contains `Package.swift`, without a trailing slash.
  static let root = "/" + #filePath.split(separator: "/").dropLast(5).joined(separator: "/")

  static let tests = root + "/Tests/DCOSForgeCoreTests"
}
