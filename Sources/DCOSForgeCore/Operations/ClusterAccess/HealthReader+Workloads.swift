import ForgeDCOS
import ForgeEngine
package import ForgeHealth
package import ForgeModel
import ForgeNodeProtocol
import ForgePlanning

extension HealthReader {
  /// Adds the workloads of the `whole` cluster, if `health` shows a Marathon that can list them.
  /// Only with `probesPorts` are the ports of members without checks tried, which may take seconds.
  package func addWorkloads(
    of whole: ClusterSpec, to health: inout ClusterHealth, probesPorts: Bool = false
  ) async {
    let serving = health.nodes.first { $0.role == .master && $0[.marathon]?.state.isGood == true }
    guard whole.asksMarathon, health.obstacle == nil,
      [.healthy, .degraded].contains(health.verdict),
      let master = serving.flatMap({ whole.node($0.node) })
    else { return }
    let off = health.nodes.filter { node in
      if case .domain(let state) = node.machine {
        state != .running
      } else {
        node.machine == .absent
      }
    }
    let silent = Set(off.compactMap { whole.node($0.node)?.address })
    let mesos = MesosClient(whole, connections: connections)
    do throws(ForgeError) {
      let listing = try await WorkloadReader(mesos, clock: context.clock)
        .read(via: master, probesPorts ? .probed : .known(silent: silent))
      health.workloads = listing.health(WorkloadHealth.Agents(of: whole, health))
      await reopenDrains(in: &health, offering: listing.activeAgents, mesos, via: master)
    } catch {
      health.workloadsError = error.summaryWithCause
    }
  }

  /// Takes the drain of an agent for unfinished if the agent takes tasks. Any update of Mesos's
  /// maintenance schedule erases the window of dcosforge, and anybody can reactivate an agent.
  private func reopenDrains(
    in health: inout ClusterHealth, offering: Set<IPv4Address>, _ mesos: MesosClient,
    via master: NodeSpec
  ) async {
    let open = health.nodes.enumerated().compactMap { index, node -> (Int, IPv4Address)? in
      guard node.drain?.isFinished == true, let address = spec.node(node.node)?.address,
        offering.contains(address)
      else { return nil }
      return (index, address)
    }
    guard !open.isEmpty, let schedule = try? await mesos.maintenanceSchedule(via: master) else {
      return
    }
    for (index, address) in open {
      let hasWindow =
        schedule.closed[address] != nil
        || schedule.hasOperatorsWindow(address, hostname: "\(address)")
      if !hasWindow || !spec.dcos.version.honorsMaintenance {
        health.nodes[index].drain?.isFinished = false
      }
    }
  }
}
