import Testing

/// The files of expected output under `Goldens/`.
enum Goldens {
  /// Expects the text to equal the golden file; `DCOSFORGE_RECORD=1` writes the file instead.
  static func expect(
    _ text: String, is name: String, sourceLocation: SourceLocation = #_sourceLocation
  ) throws {
    try GeneratedPage.expect(
      text, is: "Tests/DCOSForgeCoreTests/Goldens/" + name, sourceLocation: sourceLocation)
  }
}
