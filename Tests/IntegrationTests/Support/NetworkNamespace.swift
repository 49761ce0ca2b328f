import Foundation

@testable import ForgeModel
@testable import ForgeTestHosts

/// A network namespace with one address, which the tests reach through a veth pair.
final class NetworkNamespace: Sendable {
  struct Failed: Error, CustomStringConvertible {
    var description: String
  }

  let name: String
  let address: IPv4Address
  private let outer: String

  init() async throws {
    let number = try await Self.create()
    name = "dcosforge-test-\(number)"
    guard let address = IPv4Address("198.18.\(number).2") else {
      throw Failed(description: "no address")
    }
    self.address = address
    outer = "dcfo\(number)"
    let inner = "dcfi\(number)"
    try await Self.run("ip link add \(outer) type veth peer name \(inner) netns \(name)")
    try await Self.run("ip address add 198.18.\(number).1/30 dev \(outer)")
    try await Self.run("ip link set \(outer) up")
    try await Self.run("ip -n \(name) address add \(address)/30 dev \(inner)")
    try await Self.run("ip -n \(name) link set \(inner) up")
    try await Self.run("ip -n \(name) link set lo up")
  }

  /// Creates a namespace with a random number in its name, and returns the number. It retries
  /// because another test or a killed run may have taken the number.
  private static func create(attempts: Int = 20) async throws -> Int {
    let number = Int.random(in: 0..<250)
    do {
      try await run("ip netns add dcosforge-test-\(number)")
      return number
    } catch {
      guard attempts > 1 else { throw error }
      return try await create(attempts: attempts - 1)
    }
  }

  /// The command prefix that runs a program inside the namespace.
  var prefix: [String] { ["/usr/sbin/ip", "netns", "exec", name] }

  func dropEverything() async throws {
    try await Self.run("ip netns exec \(name) iptables -P INPUT DROP")
    try await Self.run("ip netns exec \(name) iptables -P OUTPUT DROP")
  }

  func remove() async throws {
    // The pair would outlive the namespace's name, and fail the next test that draws the number.
    try await Self.run("ip link delete \(outer); ip netns delete \(name)")
  }

  private static func run(_ line: String) async throws {
    let result = try await LocalProgram.run(["/bin/sh", "-c", line])
    guard result.succeeded else {
      throw Failed(description: "\(line): \(result.standardError)")
    }
  }
}
