import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgeTestSamples

/// Tests of where a replacement could start. Its replica leaves 10.1.1.13, and another replica
/// stays on 10.1.1.14.
struct RoomTests {
  private static func agent(_ last: Int, rack: String, more: String = "") -> String {
    """
    {"id":"S\(last)","hostname":"10.1.1.\(last)","active":true,"attributes":{"rack":"\(rack)"},
    "domain":{"fault_domain":{"zone":{"name":"z\(last)"}}},\(more)
    "resources":{"cpus":2,"mem":1000},"used_resources":{"mem":400,"ports":"[80-81, 90-90]"}}
    """
  }

  private func obstacles(_ demand: Demand, leaving count: Int = 1, more: String = "") throws
    -> [String]
  {
    let agents = [(13, "a"), (14, "b"), (15, "b")].map { Self.agent($0, rack: $1, more: more) }
    let members = (0...count).map {
      Workload.Member(id: "\($0)", .ready, on: Samples.address("10.1.1.\($0 == 0 ? 14 : 13)"))
    }
    var app = Workload(.app, "/web", wanted: members.count, members: members)
    app.demand = demand
    var room = Room(try WorkloadSamples.agents(agents), without: [])
    return Array(room.place(Array(members.dropFirst()), of: app, countsRoom: true).values)
  }

  @Test(arguments: [
    ("hostname UNIQUE", true), ("rack UNIQUE", false), ("@zone UNIQUE", true),
    ("hostname CLUSTER 10.1.1.13", false), ("@hostname IS 10.1.1.15", true), ("rack CLUSTER", true),
    ("rack LIKE a", false), ("rack LIKE [ab]", true), ("hostname LIKE 10.1.1.1", false),
    ("rack UNLIKE b", false), ("disk UNLIKE ssd", true), ("disk LIKE .*", false),
    ("rack MAX_PER 1", false), ("rack MAX_PER 2", true), ("rack GROUP_BY 2", false),
    ("rack GROUP_BY", true), ("rack LIKE (", true),
  ])
  func constraintIsJudgedAsMarathonDoes(constraint: String, fits: Bool) throws {
    let words = constraint.split(separator: " ").map(String.init)
    let expected = fits ? [] : ["no other agent meets its constraint (\(constraint))"]
    #expect(try obstacles(Demand(constraints: [.init(words)])) == expected)
  }

  @Test(arguments: [(600.0, 2, 0), (601, 1, 1), (400, 3, 1), (300, 4, 0)])
  func replacementsShareTheRoomThatIsLeft(memory: Double, leaving: Int, stranded: Int) throws {
    let found = try obstacles(Demand(amounts: ["mem": memory]), leaving: leaving)
    #expect(found == Array(repeating: "no other agent has enough memory for it", count: stranded))
  }

  @Test func fixedPortMustBeFreeAndIsTakenByAReplacement() throws {
    #expect(try obstacles(Demand(ports: [81])) == ["no other agent has its port 81 free"])
    #expect(try obstacles(Demand(ports: [82]), leaving: 3).count == 1)
  }

  @Test(arguments: [("*", false), ("slave_public", true)])
  func reservedResourcesServeOnlyAppsThatAcceptTheirRole(role: String, fits: Bool) throws {
    let reserved =
      #""used_resources_full":[],"reserved_resources_full":{"slave_public":"#
      + #"[{"name":"cpus","scalar":{"value":2}}]},"#
    #expect(
      try obstacles(Demand(amounts: ["cpus": 1], roles: [role]), more: reserved).isEmpty == fits)
  }
}
