import Testing

@testable import ForgeDCOS
@testable import ForgeEvents
@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeReporting
@testable import ForgeSupport
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorkflows
@testable import ForgeWorld

@Suite(.limited(.cpu)) struct CopyTextTests {
  @Test func argumentWithColonBeforeFirstSlashIsARemotePath() {
    #expect(CopyPlace("lxb001:/etc/x") == .nodes("lxb001", path: "/etc/x"))
    #expect(CopyPlace("lxb00[1-3],lxzk01:x:y") == .nodes("lxb00[1-3],lxzk01", path: "x:y"))
    #expect(CopyPlace("lxb001:~/x") == .nodes("lxb001", path: "x"))
    #expect(CopyPlace("lxb001:") == .nodes("lxb001", path: ""))
    #expect(CopyPlace("lxb001:~") == .nodes("lxb001", path: ""))
    #expect(CopyPlace("lxb001:~//x") == .nodes("lxb001", path: "x"))
    #expect(CopyPlace("10.1.1.13:5051:/x") == .nodes("10.1.1.13", path: "/x"))
    #expect(CopyPlace(":x") == .nodes("", path: "x"))
    for local in ["./a:b", "/a:b", "x", "", "./:x", "a/b:c"] {
      #expect(CopyPlace(local) == .local(local))
    }
  }

  @Test func progressLineShowsPercentageSizeAndNodeCount() {
    #expect(CopyProgress.line(nodes: 1, done: 0, total: 3 << 20) == "0 %, 0.0 of 3.0 MiB")
    #expect(
      CopyProgress.line(nodes: 3, done: 3 << 19, total: 3 << 20)
        == "50 %, 1.5 of 3.0 MiB on 3 nodes")
    #expect(CopyProgress.line(nodes: 1, done: 1 << 20, total: 0) == "1.0 MiB")
  }
}
