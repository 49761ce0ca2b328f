import ForgeHealth
package import ForgeModel
package import ForgeNodeProtocol
import ForgeSupport

/// The cluster's masters and agents: their names, and the table of `dcos node`.
package struct NodeListingResult: PrintedResult {
  private let spec: ClusterSpec
  private let listing: NodesReport
  private let drained: [NodeName: DrainRecord]

  package init(_ spec: ClusterSpec, _ listing: NodesReport, drained: [NodeName: DrainRecord] = [:])
  {
    self.drained = drained
    self.spec = spec
    self.listing = listing
  }

  package var record: NodeListingRecord { NodeListingRecord(spec, listing, drained: drained) }

  package var lines: [String] {
    let names = NodeNames(spec)
    let header = ["NODE", "HOSTNAME", "IP", "ID", "TYPE", "REGION", "ZONE"]
    var table = Table(header: header + (drained.isEmpty ? [] : ["STATE"]))
    for member in listing.members {
      // As in the output of `dcos`, "N/A" marks a value that was not queried, and "None" marks one
      // that is not set.
      let unset = member.kind == .master ? "N/A" : "None"
      let drain = names[member.ip].flatMap { drained[$0] }
      table.add(
        [
          names[member.ip]?.description ?? "-", member.hostname, member.ip, member.id ?? "N/A",
          member.kind.rawValue, member.region ?? unset, member.zone ?? unset,
        ].map(\.printable)
          + (drained.isEmpty
            ? [] : [drain.map { "\($0.isFinished ? "drained" : "draining") \($0)" } ?? "-"]))
    }
    return table.lines
  }

  /// The problems that the table cannot show, such as agents that are missing from Mesos.
  package var notes: [String] {
    var notes: [String] = []
    if !listing.members.contains(where: { $0.kind == .agent || $0.kind == .publicAgent }) {
      notes.append("no agent has registered yet")
    }
    let listed = Set(listing.members.map(\.ip))
    for agent in spec.nodes where !listed.contains("\(agent.address)") {
      if let drain = drained[agent.name] { notes.append("\(agent.name) is drained \(drain)") }
    }
    let missing = listing.missingAgents(of: spec).filter { drained[$0.name] == nil }
      .map { "\($0.name) (\($0.address))" }
    if !missing.isEmpty {
      notes.append(
        "in the cluster file, but not active in Mesos: " + missing.joined(separator: ", ")
          + "; run \(dcosforge: "status") for details")
    }
    if let fault = listing.mesosDNSFailure {
      notes.append("Mesos-DNS returned no masters (\(fault)); using the cluster file's")
    }
    return notes.map { "note: \($0)" }
  }
}

/// The cluster's services, in the same table as `dcos service`, its capacity and its workloads.
package struct ServiceListingResult: PrintedResult {
  private let spec: ClusterSpec
  private let listing: ServicesReport
  private let apps: [AppRecord]?

  package init(
    _ spec: ClusterSpec, _ listing: ServicesReport, workloads: WorkloadListing? = nil,
    vms: [VMMetadata] = []
  ) {
    (self.spec, self.listing) = (spec, listing)
    let agents = WorkloadHealth.Agents(of: spec, vms: vms)
    apps = workloads.map { all in
      all.workloads.filter { $0.kind != .service || $0.wanted > 0 }
        .map { AppRecord($0, in: all, agents) }
    }
  }

  package var record: ServiceListingRecord { ServiceListingRecord(spec, listing, apps: apps) }

  package var lines: [String] {
    serviceLines + [""] + CapacityText(spec, listing.agents).lines
      + (apps.map { [""] + AppListingText($0).lines } ?? [])
  }

  var serviceLines: [String] {
    guard !listing.services.isEmpty else {
      return ["No services are registered with the Mesos master at \(listing.leader)."]
    }
    var table = Table(
      header: ["NAME", "HOST", "ACTIVE", "TASKS", "CPU", "MEM", "DISK", "ID"],
      rightAligned: 3..<7)
    for service in listing.services {
      table.add(
        [
          service.name, service.host, service.isActive ? "True" : "False",
          service.tasks.map { String($0) } ?? Self.unknown,
          Self.number(service.cpus), Self.number(service.memory), Self.number(service.disk),
          service.id,
        ].map(\.printable))
    }
    return table.lines
  }

  private static let unknown = "?"

  /// Rounds to three decimals, because floating-point sums of fractional resources are inexact.
  private static func number(_ value: Double?) -> String {
    value.map { String(($0 * 1000).rounded() / 1000) } ?? unknown
  }
}
