import Testing

@testable import ForgeDCOS
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeReporting
@testable import ForgeTestBasics
@testable import ForgeTestSamples

@Suite(.limited(.cpu)) struct EndpointTests {
  private let endpoints = Endpoint.list(of: Samples.spec)
  private let tunnel = TunnelAddress(of: "x", port: 8000)

  @Test func everyMasterListsURLsForTheDCOSUIExhibitorMarathonAndMesos() {
    #expect(endpoints.count == 12)
    #expect(
      Endpoint.list(of: Samples.spec).filter { $0.node == Samples.name("lxzk01") }.map(\.url) == [
        "http://10.1.1.49/", "http://10.1.1.49:8181/exhibitor/v1/ui/index.html",
        "http://10.1.1.49:8080/", "http://10.1.1.49:5050/",
      ])
  }

  @Test func tableShowsWhetherEachEndpointIsReachable() throws {
    let readings = endpoints.enumerated().map { index, endpoint in
      switch index {
      case 0: HTTPResult(http: 200, url: endpoint.url)
      case 1: HTTPResult(http: 401, url: endpoint.url)
      case 2: HTTPResult(http: 502, url: endpoint.url)
      case 4: HTTPResult(http: 400, url: endpoint.url)
      default: HTTPResult(status: 28, http: 0, url: endpoint.url)
      }
    }
    let text = EndpointResult(Samples.spec, readings, tunnel: tunnel, opener: .dcosforge("tunnel"))
    #expect(
      text.lines.prefix(5) == [
        "SERVICE    NODE    URL                                               REACHABLE",
        "Dashboard  lxzk01  http://10.1.1.49/                                 yes",
        "Dashboard  lxzk02  http://10.1.1.50/                                 yes",
        "Dashboard  lxzk03  http://10.1.1.51/                                 no: HTTP 502",
        "Exhibitor  lxzk01  http://10.1.1.49:8181/exhibitor/v1/ui/index.html  "
          + "no: timed out",
      ])
    let record = text.record
    #expect(record.endpoints.prefix(4).map(\.answers) == [true, true, false, false])
    #expect(record.endpoints.prefix(4).map(\.http) == [200, 401, 502, nil])
    #expect(record.endpoints.last?.tunnel == "http://127.0.0.1:8000/mesos/")
    let uninspected = EndpointResult(Samples.spec, [], tunnel: tunnel, opener: .dcosforge("tunnel"))
    #expect(uninspected.lines[0] == "SERVICE    NODE    URL")
    #expect(uninspected.record.endpoints.allSatisfy { $0.answers == nil })
  }

  @Test func dcosCLISetupWarnsOnlyOfALogin() {
    let open = DCOSCLISetup(url: tunnel.url, requiresLogin: false, options: [])
    #expect(open.words == ["dcos", "cluster", "setup", tunnel.url] && open.notes.isEmpty)
    let login = DCOSCLISetup(url: tunnel.url, requiresLogin: true, options: ["--username=a b"])
    #expect(login.words == open.words + ["--username=a b"])
    #expect(login.notes.count == 1)
    #expect(DCOSCLISetup.missing.advice.contains("github.com/dcos/dcos-cli"))
  }
}
