import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct FetchReportTests {
  static let url = "http://10.1.1.8:8080"
  static let id = "7120a00c5bffb5795aedb6988b0351bc17bf3e51"

  static var files: [FetchReport.Record] {
    let archive = "/bootstrap/\(id).bootstrap.tar.xz"
    return [
      .init(name: "script", path: "/dcos_install.sh", bytes: 21_000),
      .init(name: "latest", path: "/bootstrap.latest", bytes: 41, text: "\(id)\n"),
      .init(
        name: "archive", path: archive, bytes: 180,
        text: "HTTP/1.1 200 OK\r\nContent-length: 65284\r\n\r\n"),
      .init(name: "sample", path: archive, bytes: 1 << 20, http: 206, seconds: 0.5),
    ]
  }

  private func read(
    _ files: [FetchReport.Record] = files, embeddedURL: String = "\(url)/bootstrap/\(id).bootstrap"
  ) throws -> FetchReport {
    let text = FetchReport.text(files, .init(text: embeddedURL))
    return try FetchRequest(url: Self.url).report(
      of: CommandResult(status: .exited(0), standardOutput: text), on: Samples.name("lxzk01"))
  }

  private func fault(_ index: Int, _ change: (inout FetchReport.Record) -> Void) throws
    -> ForgeError
  {
    var files = Self.files
    change(&files[index])
    return try #require(throws: ForgeError.self) { try read(files) }
  }

  @Test func successfulDownloadFromTheBootstrapNodeReportsSizesBootstrapIDAndSpeed() throws {
    let report = try read()
    #expect(report.installerBytes == 21_000 && report.archiveBytes == 65284)
    #expect(report.bootstrapID == Self.id)
    #expect(report.summary.contains("2097 kB/s"))
  }

  @Test func errorForAFailedDownloadFromTheBootstrapNodeNamesTheFileAndGivesAdvice() throws {
    let wrongDirectory = try fault(0) {
      $0.status = 22
      $0.http = 404
    }
    #expect(wrongDirectory.advice.contains("root of genconf/serve"))
    #expect(wrongDirectory.summary.contains("/dcos_install.sh"))
    let incomplete = try fault(2) {
      $0.status = 22
      $0.http = 404
    }
    #expect(incomplete.advice.contains("genconf/serve is incomplete"))
    let forbidden = try fault(1) {
      $0.status = 22
      $0.http = 403
    }
    #expect(forbidden.advice.contains("world-readable") && forbidden.disposition == .afterFix)
    let silent = try fault(0) {
      $0.status = 28
      $0.http = 0
    }
    #expect(silent.disposition == .retry && silent.observed == "timed out")
    var files = Self.files
    files.removeLast()
    expectError(.step, "fetching from the bootstrap node returned no sample record") {
      try read(files)
    }
  }

  @Test func installerGeneratedForADifferentBootstrapURLIsRejected() throws {
    let error = try #require(throws: ForgeError.self) {
      try read(embeddedURL: "http://10.1.1.9:8080/bootstrap/x")
    }
    #expect(error.advice.contains(Self.url))
  }

  @Test func downloadCheckFailsWhenTheBootstrapServerIsTooSlowForDCOSsInstaller() throws {
    let slow = try fault(3) {
      $0.bytes = 1 << 20
      $0.seconds = 12
    }
    #expect(slow.observed == "87 kB/s")
    var files = Self.files
    files[3].bytes = 20_000
    files[3].seconds = 1
    #expect(try read(files).bootstrapID == Self.id)
  }
}
