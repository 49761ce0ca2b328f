import Foundation
import Testing

@testable import ForgeDCOS
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples

/// Tests of the checks of an `ip-detect` script's text and results.
@Suite(.limited(.io)) struct DetectIPTests {
  private let planned = Samples.address("10.1.1.49")

  private func findings(
    _ output: String, status: Int = 0, milliseconds: Int = 20, stderr: String = ""
  ) -> [String] {
    DetectIPReport(
      runs: [
        .init(
          status: status, milliseconds: milliseconds, stdout: Array(output.utf8), stderr: stderr)
      ]
    ).findings(planned: planned)
  }

  @Test func ipDetectThatPrintsTheNodesAddressPassesValidation() {
    #expect(findings("10.1.1.49\n") == [])
    #expect(findings("10.1.1.49") == [])
  }

  @Test(arguments: [
    ("", "printed nothing"), ("\n", "printed nothing"), ("10.1.1.50\n", "the node's address is"),
    ("10.1.1.49 10.0.2.15\n", "2 addresses"), ("10.1.1.49\n10.0.2.15\n", "2 addresses"),
    ("10.1.1.49\r\n", "carriage return"), (" 10.1.1.49\n", "whitespace"),
    ("10.1.1.49\n\n", "whitespace"),
    ("10.1.1.049\n", "not a valid IPv4 address"), ("10.1.1.49/24\n", "not a valid IPv4 address"),
    ("lxzk01\n", "not a valid IPv4 address"), ("fe80::1\n", "not a valid IPv4 address"),
  ])
  func wrongOutputOfIPDetectIsReportedWithAMessageThatNamesTheProblem(
    _ output: String, _ words: String
  ) {
    let found = findings(output)
    #expect(found.count == 1 && found[0].contains(words), "\(found)")
  }

  @Test func ipDetectThatWritesToStderrFailsTimesOutOrPrintsAWrongMasterAddressIsReported() {
    #expect(findings("10.1.1.49\n", stderr: "warning\n").first?.contains("standard error") == true)
    #expect(findings("", status: 3).first == "the script exited with status 3")
    #expect(findings("", status: 124, milliseconds: 10_000).first?.contains("timed out") == true)
    #expect(findings("", status: 127).first?.contains("could not be started") == true)
    #expect(DetectIPReport(runs: []).findings(planned: planned) == ["the script was not run"])
    let other = DetectIPReport(
      runs: [.init(status: 0, milliseconds: 9, stdout: Array("10.1.1.8\n".utf8))]
    ).findings(planned: planned, isMaster: true)
    #expect(other.first?.contains("master_list") == true)
  }

  /// Exit status 124 means a timeout, which on a busy node does not show that `ip-detect` is wrong.
  @Test func ipDetectThatOnlyTimesOutProducesARetryableError() {
    func failure(_ statuses: Int...) -> ForgeError? {
      let runs = statuses.map { status in
        DetectIPReport.Record(
          status: status, milliseconds: 10_000,
          stdout: status == 0 ? Array("10.1.1.49\n".utf8) : [],
          stderr: status == 0 ? "" : "Terminated\n")
      }
      return DetectIPReport(runs: runs).failure(
        of: "#!/bin/sh\n",
        on: NodeSpec(name: Samples.name("lxzk01"), role: .master, address: planned),
        genconf: "genconf")
    }
    #expect(failure(124, 0) == nil)
    #expect(failure(124, 124, 124)?.disposition == .retry)
    #expect(failure(124, 124, 124)?.advice.contains("load on the node") == true)
    #expect(failure(124, 124, 3)?.disposition == .afterFix)
  }

  @Test func ipDetectWhoseOutputVariesBetweenRunsIsReportedButASlowFirstRunIsNot() {
    let changing = [planned.description, "10.1.1.50"].map {
      DetectIPReport.Record(status: 0, milliseconds: 9, stdout: Array("\($0)\n".utf8))
    }
    #expect(
      DetectIPReport(runs: changing).findings(planned: planned).contains {
        $0.contains("differs between runs")
      })
    let slow = [1800, 300].map {
      DetectIPReport.Record(status: 0, milliseconds: $0, stdout: Array("10.1.1.49\n".utf8))
    }
    #expect(DetectIPReport(runs: slow).findings(planned: planned) == [])
    #expect(DetectIPReport(runs: slow).slownessWarning == nil)
    #expect(DetectIPReport(runs: [slow[0]]).slownessWarning?.contains("1800 ms") == true)
  }

  @Test(arguments: [
    ("", "empty"), ("echo 10.1.1.49\n", "shebang"), ("#!bash\n", "shebang"),
    ("\u{feff}#!/bin/bash\n", "byte order mark"),
    ("#!/bin/bash\n\0", "NUL"),
  ])
  func ipDetectThatIsEmptyOrHasABadShebangOrANULByteIsReported(_ text: String, _ words: String) {
    #expect(IPDetectScript.findings(Array(text.utf8)).contains { $0.contains(words) })
  }

  @Test func unfilledPlaceholderInIPDetectIsFoundButCommentsAndRedirectionsAreIgnored() {
    #expect(IPDetectScript.placeholder(in: Array("ip a s <interface>".utf8)) == "<interface>")
    #expect(IPDetectScript.placeholder(in: Array("cat <in >out # <interface>".utf8)) == nil)
  }

  @Test func ipDetectWithInvalidUTF8IsReportedButValidScriptsAreNot() {
    #expect(
      IPDetectScript.findings(Array("#!/bin/sh\n".utf8) + [0xFF]).contains {
        $0.contains("ASCII")
      })
    #expect(IPDetectScript.findings(Array("#!/bin/sh\necho 10.1.1.49\n".utf8)) == [])
    #expect(IPDetectScript.findings(Array("#! /usr/bin/env bash\n".utf8)) == [])
  }
}
