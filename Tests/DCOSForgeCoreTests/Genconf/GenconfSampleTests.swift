import Foundation
import Testing

@testable import ForgeGenconf
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestSamples

/// Tests against the verdicts recorded from the real configuration code of each DC/OS release.
@Suite(.limited(.cpu)) struct GenconfSampleTests {
  struct RecordedVerdict: Decodable {
    var versions: [String]
    var verdict: String
    var keys: [String]
    var ignored: [String]
  }

  struct Case: Decodable {
    var name: String
    var ssh: Bool
    // swift-format-ignore: AlwaysUseLowerCamelCase
    var ip_detect_missing: Bool
    var config: String
    var verdicts: [RecordedVerdict]
  }

  struct Sample: Decodable {
    var cases: [Case]
  }

  static func cases(_ name: String) throws -> [Case] {
    let directory = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
    let data = try Data(contentsOf: directory.appendingPathComponent("Verdicts/" + name))
    return try JSONDecoder().decode(Sample.self, from: data).cases
  }

  /// Returns one line for each configuration that dcosforge judges differently from DC/OS. With
  /// `edges`, only the first and last release with the same verdict are evaluated.
  static func differences(_ cases: [Case], edges: Bool = false) -> [String] {
    var evaluators: [String: GenconfEvaluator] = [:]
    return cases.flatMap { sample in
      sample.verdicts.flatMap { answer -> [String] in
        let versions = answer.versions
        let asked = edges ? Set([versions.first, versions.last].compactMap(\.self)) : Set(versions)
        return asked.sorted().compactMap { text -> String? in
          let evaluator =
            evaluators[text] ?? GenconfEvaluator(version: Samples.must(DCOSVersion(text)))
          evaluators[text] = evaluator
          let evaluated = evaluator.evaluate(
            config: Array(sample.config.utf8), file: "config.yaml",
            files: Genconf.contents(hasIPDetect: !sample.ip_detect_missing), isSSH: sample.ssh)
          let verdictWithoutCrash = evaluated.verdict == .accepted ? "accept" : "reject"
          let verdict = evaluated.hasCrashed ? "crash" : verdictWithoutCrash
          let isSame =
            verdict == answer.verdict && evaluated.reportedParameters == answer.keys
            && evaluated.ignoredKeys == answer.ignored
            && (verdict == "accept") == (evaluated.verdict == .accepted)
          return isSame
            ? nil
            : "\(text) \(sample.name): \(verdict) \(evaluated.reportedParameters) "
              + "\(evaluated.ignoredKeys), not \(answer.verdict) \(answer.keys) \(answer.ignored)"
        }
      }
    }
  }

  @Test func sampleConfigsAreAcceptedOrRejectedAsByRealDCOSReleases() throws {
    let cases = try Self.cases("config_verdicts.json")
    #expect(cases.count == 122)
    #expect(cases.allSatisfy { $0.verdicts.flatMap(\.versions).count == 7 })
    #expect(Self.differences(TestSize.every(8, of: cases)) == [])
  }

  /// `own_verdicts.json` records whether each of 41 DC/OS releases accepts a configuration, with
  /// the releases grouped by verdict. Only the first and last release of each group are evaluated,
  /// because the rules change there.
  @Test func handwrittenConfigsAreAcceptedOrRejectedAsByRealDCOSReleases() throws {
    let cases = try Self.cases("own_verdicts.json")
    #expect(cases.count > 200)
    #expect(cases.allSatisfy { $0.verdicts.flatMap(\.versions).count == 41 })
    #expect(Self.differences(TestSize.every(8, of: cases), edges: true) == [])
  }

  @Test func comparisonWithRealDCOSVerdictsFailsIfARecordedVerdictIsAltered() throws {
    var cases = Array(try Self.cases("config_verdicts.json").prefix(1))
    cases[0].verdicts[0].verdict = "reject"
    #expect(Self.differences(cases).count == cases[0].verdicts[0].versions.count)
  }
}
