import Testing

@testable import ForgeHealth
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples

/// Each master's view of a healthy ensemble, for tests to alter.
struct QuorumSample {
  var masters = Samples.spec.nodes(.master)
  var round = QuorumRound([:])

  init(masters count: Int = 3, leader: Int = 1) {
    masters = (0..<count).map { index in
      NodeSpec(
        name: Samples.name("lxzk0\(index + 1)"), role: .master,
        address: Samples.must(IPv4Address("10.1.1.\(49 + index)")))
    }
    for master in masters {
      var servers: [IPv4Address: ZooKeeperResponse] = [:]
      var listed: [ExhibitorResponse.Server] = []
      for (index, server) in masters.enumerated() {
        let ensembleMode: ZooKeeperResponse.Mode = index == leader ? .leader : .follower
        let mode: ZooKeeperResponse.Mode = count == 1 ? .standalone : ensembleMode
        servers[server.address] = .serving(mode, zxid: "0x1")
        listed.append(
          .init(
            hostname: server.address.description, code: 3, description: "serving",
            isLeader: index == leader || count == 1))
      }
      round.readings[master.name] = .success(
        QuorumReport(observer: master.address, servers: servers, exhibitor: .servers(listed)))
    }
  }

  mutating func change(_ observer: Int, _ body: (inout QuorumReport) -> Void) {
    let name = masters[observer].name
    guard case .success(var reading)? = round.readings[name] else {
      Issue.record("\(name) has no report to change")
      return
    }
    body(&reading)
    round.readings[name] = .success(reading)
  }

  mutating func set(_ answer: ZooKeeperResponse, of server: Int, seenBy observers: [Int]) {
    let address = masters[server].address
    for observer in observers { change(observer) { $0.servers[address] = answer } }
  }

  mutating func exhibitor(
    of observer: Int, _ body: (inout [ExhibitorResponse.Server]) -> Void
  ) {
    change(observer) { reading in
      guard case .servers(var servers) = reading.exhibitor else {
        Issue.record("master \(observer) has no Exhibitor list to change")
        return
      }
      body(&servers)
      reading.exhibitor = .servers(servers)
    }
  }

  /// Whether every master reports Exhibitor's servers, which random alterations need.
  var isComplete: Bool {
    masters.allSatisfy { master in
      guard case .success(let reading)? = round.readings[master.name],
        case .servers(let servers) = reading.exhibitor
      else { return false }
      return !servers.isEmpty
    }
  }

  var evaluation: QuorumEvaluation { QuorumEvaluation(round, masters: masters) }
  var reasons: [String] {
    guard case .notYet(let reasons) = evaluation else { return [] }
    return reasons.map(\.description)
  }
}
