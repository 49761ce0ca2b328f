import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct ServeReportTests {
  private let node = Samples.name("lxcm02")

  private func read(
    _ state: String, _ detail: String = "", archive: String? = nil,
    sum: String = Samples.served.listing
  ) throws -> ServeReport {
    let serving = NginxSettings(
      directory: "/root/dcos", image: "nginx:1.25", archive: archive,
      address: Samples.address("10.1.1.8"), port: 8080)
    let text = ServeReport.text(.init(state: state, detail: detail, digests: sum))
    return try ServeRequest(serving).report(
      of: CommandResult(status: .exited(0), standardOutput: text), on: node)
  }

  @Test func servingTheInstallerCountsAsAChangeOnlyIfTheNginxContainerWasStarted() throws {
    #expect(try !read("unchanged").changed)
    #expect(
      try read("started", "the container does not exist").reason == "the container does not exist")
    #expect(try read("unchanged").files == Samples.served)
  }

  /// Other nodes use the listed paths as root, below a directory of their own.
  @Test(
    arguments: ["", "abc", "\(Samples.sum)  dcos_install.sh"]
      + ["../x", "/etc/x", "a/../../x", "a b", "$(x)", "a/*"].map {
        "\(Samples.served.listing)\n\(Samples.sum)  \($0)"
      })
  func missingOrMalformedChecksumsAreARetryableError(_ sum: String) throws {
    let error = try #require(throws: ForgeError.self) { try read("unchanged", sum: sum) }
    #expect(error.category == .step && error.disposition == .retry)
  }

  @Test(arguments: [
    ("nothing", "", "regenerate genconf/serve"),
    ("incomplete", "", "generate the files again"),
    ("no-image", "dial tcp: no such host", "docker save"),
    (
      "no-container", "Bind for 0.0.0.0:8080 failed: port is already allocated", "another dcos.port"
    ),
    ("no-container", "no space left", "--component docker"),
    ("no-answer", "HTTP 403 ", "chmod"), ("no-answer", "HTTP 000 refused", "--component serve"),
    ("of no known kind", "", "--component serve"),
  ])
  func eachFailureToServeTheInstallerGetsSpecificAdvice(
    _ state: String, _ detail: String, _ advice: String
  )
    throws
  {
    let error = try #require(throws: ForgeError.self) { try read(state, detail) }
    #expect(error.advice.contains(advice), "\(error)")
    #expect(error.category == .step && error.subject == "lxcm02")
  }
}
