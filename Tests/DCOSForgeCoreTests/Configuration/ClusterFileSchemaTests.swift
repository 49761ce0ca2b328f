import ForgeModel
import FoundationEssentials
import Testing

@testable import ForgeConfiguration
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct ClusterFileSchemaTests {
  @Test func clusterFileReaderAcceptsTheValidSampleFilesAndRejectsTheInvalidOnes() {
    for file in SampleFiles.schemaCases {
      #expect(readClusterFile(file.text).hasErrors == !file.isGood, "\(file.text)")
    }
  }

  @Test func defaultsAndExamplesMatchTheirKeysSchemaPattern() throws {
    func check(_ keys: [KeyDescription]) throws {
      for key in keys {
        try check(key.children)
        guard case .array(let choices)? = key.schema.member("anyOf"),
          case .string(let pattern)? = choices.first?.member("pattern")
        else { continue }
        for case .string(let text)? in [key.example] + (key.isRequired ? [] : [key.value]) {
          #expect(try Regex(pattern).firstMatch(in: text) != nil, "\(key.name): \(text)")
        }
      }
    }
    try check(ClusterFile.description)
  }

  @Test func schemaForbidsAdditionalPropertiesAndDescribesEveryKey() {
    func check(_ schema: JSONValue, _ path: String) {
      if schema.member("type") == .string("object") {
        #expect(schema.member("additionalProperties") == .boolean(false), "\(path)")
      }
      for property in schema.member("properties")?.members ?? [] {
        #expect(property.value.member("description") != nil, "\(path).\(property.name)")
        check(property.value, path + "." + property.name)
      }
      schema.member("items").map { check($0, path + "[]") }
    }
    check(ClusterFileSchema.value, "")
    let names = ClusterFileSchema.value.member("properties")?.members.map(\.name)
    #expect(names == ClusterFile.keys.map(\.name))
  }
}

extension JSONValue {
  func member(_ name: String) -> JSONValue? { members.first { $0.name == name }?.value }
}
