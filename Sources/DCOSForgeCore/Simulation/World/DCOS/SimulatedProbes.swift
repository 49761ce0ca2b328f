import ForgeDCOS
import ForgeModel
import ForgeNodeProtocol
import ForgePorts
import ForgeSupport

/// The results of a node's probes of its peers' ports, its units' uptimes and Mesos's tasks.
struct SimulatedProbes: Hashable {
  private var failedPortProbes: [HealthReport.PortProbeRecord] = []
  private var listeners: [Int] = []
  private var ages = ""
  private var listed: [IPv4Address] = []
  private var deactivated: Set<IPv4Address> = []
  /// The agents on which the Mesos leader reports tasks that failed at `minute`.
  private var failing: [IPv4Address] = []
  private var minute: Int64 = 0
  private(set) var leadsMesos = false
  private(set) var installer: HTTPResult?

  init(of node: SimulatedNode, asked request: HealthRequest, in world: SimulatedWorld) {
    leadsMesos = node.address == world.ensemble.mesosLeader
    if leadsMesos { (listed, deactivated) = (world.ensemble.registered, world.ensemble.drained) }
    for case .executorsFail(let name) in world.faults where leadsMesos {
      failing += [world.node(name)?.address].compactMap(\.self)
      minute = (VirtualClock.calendarStart + world.now.sinceStart.wholeMilliseconds) / 60_000
    }
    if request.role == .bootstrap {
      let url = "http://\(request.address):\(request.installerPort)"
      let status = world.faults.contains(.installerHangs) ? 28 : 7
      installer =
        world.served(at: url) == nil
        ? HTTPResult(status: status, http: 0, url: url) : HTTPResult(url: url)
    }
    // Steps that wait for a healthy cluster poll so often that the simulation must be able to
    // cache their health reports. Those reports therefore list a failed port probe only if packets
    // are dropped. All other reports are complete.
    let isFull = !request.runsChecks
    for target in request.targets
    where node.installedRole != nil && (isFull || !world.faults.isEmpty) {
      guard let peer = world.disk(at: target.address).flatMap({ world.machines[$0] }),
        isFull || peer.isUp
      else { continue }
      let server = target.address.description
      let open = isFull ? world.listeningPorts(of: peer) : target.ports
      let isLinked = world.isLinked(node, to: peer)
      for port in target.ports {
        if !isLinked || world.drops(from: node, to: peer, port: port) {
          failedPortProbes.append(.init(server: server, port: port, status: 124))
        } else if !open.contains(port) {
          failedPortProbes.append(
            .init(server: server, port: port, status: 1, error: "Connection refused"))
        }
      }
    }
    guard isFull else { return }
    listeners = world.listeningPorts(of: node)
    for component in HealthComponent.list(for: request.role) {
      guard let unit = component.units(for: request.role).first,
        let age = world.unitAge(component, on: node)
      else { continue }
      // The systemd unit's age is rounded down to whole minutes, so that the simulated health
      // report can be cached.
      ages += "\(unit) \(min(300, age.wholeSeconds / 60 * 60))\n"
    }
  }

  var records: [HealthReport.Record] {
    let sockets = listeners.map { "LISTEN 0 128 *:\($0) *:*\n" }.joined()
    return failedPortProbes.map { .knock($0) } + [
      .outcome(.listeners, .init(text: sockets)), .outcome(.ages, .init(text: ages)),
    ]
  }

  var summary: String {
    let agents = listed.map {
      #"{"id":"S-\#($0)","pid":"slave(1)@\#($0):5051","deactivated":\#(deactivated.contains($0))}"#
    }
    let frameworks = ["marathon", "metronome"].map {
      #"{"id":"F-\#($0)","name":"\#($0)","active":true,"connected":true}"#
    }
    return #"{"slaves":[\#(agents.joined(separator: ","))],"#
      + #""frameworks":[\#(frameworks.joined(separator: ","))]}"#
  }

  var tasks: String {
    let tasks = failing.flatMap { agent in
      ["web", "db"].map { name -> String in
        #"{"name":"\#(name)","state":"TASK_FAILED","slave_id":"S-\#(agent)","#
          + #""statuses":[{"state":"TASK_FAILED","timestamp":\#(minute * 60)}]}"#
      }
    }
    return #"{"tasks":[\#(tasks.joined(separator: ","))]}"#
  }
}
