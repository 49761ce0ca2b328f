import Foundation
import Testing

@testable import ForgeGenconf
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHosts
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests that parse `config.yaml` with its derived values as DC/OS would.
@Suite(.limited(.cpu)) struct FilledGenconfTests {
  @Test(.needs(.pythonYAML))
  func pyYAMLReadsBothTheOperatorsAndDcosforgesAddedValuesFromConfigYAML() async throws {
    let source =
      "resolvers: [10.1.1.1]\nmesos_max_completed_tasks_per_framework: 0o17\n"
      + "dns_search: 'a b'\ncustom: {x: [1, '1', null]}\n"
    let filled = FilledGenconf(
      config: Array(source.utf8), file: "config.yaml", cluster: Samples.spec)
    let given = try await PythonYAMLReader.read(source)
    let written = try await PythonYAMLReader.read(String(decoding: filled.config, as: UTF8.self))
    let annotated = try await PythonYAMLReader.read(filled.annotated)
    for (name, value) in given { #expect(written[name] == value) }
    #expect(written == annotated)
    #expect(written["master_list"] == #"["10.1.1.49", "10.1.1.50", "10.1.1.51"]"#)
    #expect(written["bootstrap_url"] == "\"\(Samples.spec.bootstrapURL)\"")
  }
}

/// A reader that uses PyYAML, as DC/OS does.
private enum PythonYAMLReader {
  /// Returns each top-level value of the document, encoded as JSON.
  static func read(_ text: String) async throws -> [String: String] {
    let script = """
      import json, sys, yaml
      document = yaml.safe_load(sys.stdin)
      print(json.dumps({key: json.dumps(value) for key, value in document.items()}))
      """
    let result = try await LocalProgram.run(
      ["/usr/bin/env", "python3", "-c", script], input: text)
    guard result.succeeded else { throw CocoaError(.executableLoad) }
    return try JSONDecoder().decode(
      [String: String].self, from: Data(result.standardOutput.utf8))
  }
}
