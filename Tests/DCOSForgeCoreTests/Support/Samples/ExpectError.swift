import Testing

@testable import ForgeModel

func expectError<Value>(
  _ category: ForgeError.Category, _ text: String,
  sourceLocation: SourceLocation = #_sourceLocation, _ body: () throws -> Value
) {
  let error = #expect(throws: ForgeError.self, sourceLocation: sourceLocation) { _ = try body() }
  error?.expect(category, text, sourceLocation)
}

func expectError<Value>(
  _ category: ForgeError.Category, _ text: String,
  sourceLocation: SourceLocation = #_sourceLocation, _ body: () async throws -> Value
) async {
  let error = await #expect(throws: ForgeError.self, sourceLocation: sourceLocation) {
    _ = try await body()
  }
  error?.expect(category, text, sourceLocation)
}

extension ForgeError {
  fileprivate func expect(_ wanted: Category, _ text: String, _ location: SourceLocation) {
    #expect(category == wanted, "\(self)", sourceLocation: location)
    #expect(description.contains(text), sourceLocation: location)
  }
}
