import ForgeClusterAccess
package import ForgeEngine
package import ForgeEvents
package import ForgeModel
import ForgeNodeProtocol
import ForgePlanning
import ForgePorts
package import ForgeRedaction
import ForgeSupport

/// A collector of diagnostic data from the nodes, the hypervisors and the workstation.
package struct Evidence: Sendable {
  private let spec: ClusterSpec
  private let hypervisors: Hypervisors
  private let connections: NodeConnections
  private let clock: any ForgeClock
  private let redaction: Redaction

  /// The total time allowed for all nodes and hypervisors.
  package static let limit = Duration.seconds(55)
  private static let consoleLines = 1000

  package init(
    _ spec: ClusterSpec, keys: ClusterKeys, context: ForgeContext, redaction: Redaction
  ) {
    self.spec = spec
    self.hypervisors = context.hypervisors
    self.connections = NodeConnections(spec, keys: keys, shell: context.shell)
    self.clock = context.clock
    self.redaction = redaction
  }

  package typealias LocalFile = (path: String, content: Result<String, ForgeError>)

  private struct Part: Sendable {
    var files: [(path: String, text: String)] = []
    var gaps: [(path: String, reason: String)] = []
  }

  /// Collects the bundle within ``limit``. Its manifest lists anything that failed or timed out.
  package func collect(occasion: String, local: [LocalFile]) async -> EvidenceBundle {
    var bundle = EvidenceBundle(
      of: spec.name, at: clock.wallMilliseconds, occasion: occasion, redaction: redaction)
    for (path, content) in local {
      switch content {
      case .success(let text): bundle.add("local/\(path)", text)
      case .failure(let error): bundle.recordGap("local/\(path)", error.description)
      }
    }
    let deadline = clock.now.advanced(by: Self.limit)
    async let nodes = connections.closing { await collectFromNodes(until: deadline) }
    async let machines = collectFromHypervisors(until: deadline)
    for part in await machines + nodes {
      for file in part.files { bundle.add(file.path, file.text) }
      for gap in part.gaps { bundle.recordGap(gap.path, gap.reason) }
    }
    return bundle
  }

  // MARK: nodes

  private func collectFromNodes(until deadline: Moment) async -> [Part] {
    let parts = await connections.onEach(spec.nodes) { (node) async throws(ForgeError) in
      await ask(node, until: deadline)
    }
    return spec.nodes.compactMap { try? parts[$0.name]?.get() }
  }

  /// Collects one node's files, keeping the output so far if the node stops responding.
  private func ask(_ node: NodeSpec, until deadline: Moment) async -> Part {
    let request = EvidenceRequest(
      role: node.role, version: spec.dcos.version, address: node.address)
    let received = Locked<(output: [UInt8], errors: [UInt8])>(([], []))
    let directory = "nodes/\(node.name)/"
    var part = Part()
    do throws(ForgeError) {
      let status = try await withDeadline(
        deadline, on: clock, expired: { Self.timeoutError(node.name) }
      ) {
        () async throws(ForgeError) in
        try await connections.stream(
          request, on: node, timeout: .seconds(EvidenceRequest.seconds + 15)
        ) { chunk in
          received.withLock { received in
            switch chunk {
            case .standardOutput(let bytes): received.output += bytes
            case .standardError(let bytes):
              received.errors = Array((received.errors + bytes).suffix(4096))
            }
          }
        }
      }
      let errors = received.withLock { String(decoding: $0.errors, as: UTF8.self) }
      let result = CommandResult(status: status, standardError: errors)
      if !result.succeeded {
        let error = NodeReport.failure(result, of: "collecting evidence")
        part.gaps.append((directory, error.description))
      }
    } catch {
      part.gaps.append((directory, error.description))
    }
    let reading = EvidenceReport(received.withLock { String(decoding: $0.output, as: UTF8.self) })
    for found in reading.parts {
      let path = "\(directory)\(found.name).txt"
      if !found.text.isEmpty { part.files.append((path, found.text)) }
      if let fault = found.fault { part.gaps.append((path, fault)) }
    }
    if !reading.isComplete, part.gaps.isEmpty {
      part.gaps.append((directory, "the node's response was truncated"))
    }
    return part
  }

  private static func timeoutError(_ node: NodeName) -> ForgeError {
    ForgeError(
      .timeout, "did not respond in time", on: node.description,
      observed: "timed out after \(limit.brief)")
  }

  // MARK: hypervisors

  private func collectFromHypervisors(until deadline: Moment) async -> [Part] {
    let parts = await hypervisors.onEach { (name, hypervisor) async throws(ForgeError) in
      await ask(hypervisor, in: name.isEmpty ? "hypervisor" : "hypervisor/\(name)", until: deadline)
    }
    return hypervisors.names.compactMap { try? parts[$0]?.get() }
  }

  private func ask(
    _ hypervisor: any Hypervisor, in directory: String, until deadline: Moment
  ) async -> Part {
    do throws(ForgeError) {
      return try await withDeadline(
        deadline, on: clock,
        expired: { ForgeError(.timeout, "the hypervisor did not respond in time") }
      ) { () async throws(ForgeError) in try await machines(on: hypervisor, in: directory) }
    } catch {
      return Part(gaps: [("\(directory)/", error.description)])
    }
  }

  private func machines(
    on hypervisor: any Hypervisor, in directory: String
  ) async throws(ForgeError) -> Part {
    let domains = try await hypervisor.domains()
    var part = Part(files: [("\(directory)/host.txt", try await hostText(hypervisor, domains))])
    let identity = ClusterIdentity(spec)
    for node in spec.nodes {
      let path = "\(directory)/\(node.name)"
      switch identity.place(of: node, among: domains) {
      case .empty where hypervisors.names.count > 1: break
      case .empty: part.gaps.append((path, "the hypervisor has no such domain"))
      case .foreign(let record):
        part.gaps.append((path, "domain \(record.name) is not managed by this cluster"))
      case .ours(let record, _):
        do throws(ForgeError) {
          let xml = try await hypervisor.domainXML(uuid: record.uuid)
          part.files.append(("\(path)-domain.xml", xml))
        } catch {
          part.gaps.append(("\(path)-domain.xml", error.description))
        }
        let console = await hypervisor.consoleTail(uuid: record.uuid, lines: Self.consoleLines)
        if console.isEmpty {
          part.gaps.append(("\(path)-console.log", "empty or unavailable"))
        } else {
          part.files.append(("\(path)-console.log", console + "\n"))
        }
      }
    }
    return part
  }

  private func hostText(
    _ hypervisor: any Hypervisor, _ domains: [DomainRecord]
  ) async throws(ForgeError) -> String {
    let host = try await hypervisor.host()
    var lines = [
      "host \(host.name), \(host.version), \(host.processors.of("CPU")), "
        + "\(host.freeMemory) free, KVM \(host.offersKVM ? "available" : "not available")", "",
    ]
    var table = Table(header: ["DOMAIN", "UUID", "STATE", "CLUSTER"])
    for domain in domains {
      table.add([
        domain.name, domain.uuid, domain.state.rawValue, domain.metadata?.cluster ?? "-",
      ])
    }
    lines += table.lines + [""]
    lines += try await hypervisor.networks().map { "network \($0.name), active: \($0.isActive)" }
    // The pool's contents are read before its active state, because scanning the contents stops a
    // pool whose directory is missing.
    let contents = try await hypervisor.poolContents(uuid: ClusterIdentity(spec).poolUUID)
    lines += try await hypervisor.pools().map { "pool \($0.name), active: \($0.isActive)" }
    if let contents {
      lines += ["\(contents.available) available; volumes:"] + contents.volumes
    }
    return lines.joined(separator: "\n") + "\n"
  }
}
