import ForgeSupport
import FoundationEssentials

@testable import ForgeEngine
@testable import ForgeLibvirtXML
@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgePlanning
@testable import ForgePorts
@testable import ForgeTestBasics
@testable import ForgeTestPlans
@testable import ForgeTestSamples
@testable import ForgeTestSimulated
@testable import ForgeWorld

extension StepCatalogTests {
  /// Plans for many kinds of cluster.
  var plans: [(spec: ClusterSpec, plan: Plan)] {
    var spec = Samples.spec
    spec.nodes[4].role = .publicAgent
    spec.time.servers = [.bootstrap]
    var smaller = Samples.wanted(spec)
    smaller.spec.nodes.removeAll { $0.name == Samples.name("lxb003") }
    var wiped = Samples.wanted(spec)
    let wipedNodes = ["lxcm02", "lxzk02", "lxb001", "lxb002"].map(Samples.name)
    for name in wipedNodes { wiped.keys.hosts[name]?.generation = 2 }
    let complete = Samples.complete(Samples.wanted(spec))
    let wiping = spec.nodes.map(\.name)
    func wipe(_ observed: ObservedCluster, rejoins: Bool = true, force: Bool = false) -> Planner {
      Planner(
        wiped, observed: observed.recordingWipe(of: wipedNodes),
        wiped: wiping, rejoins: rejoins, force: force)
    }
    var stopped = complete
    for index in stopped.only.domains.indices { stopped.only.domains[index].state = .shutoff }
    stopped.nodes = [:]
    var oneDown = complete
    oneDown.only.domains[1].state = .shutoff
    oneDown.nodes[Samples.name("lxzk01")] = nil
    // The last master and the last agent are new. The other nodes still have the previous
    // configuration.
    let changed = Samples.wanted(spec).adding("resolvers: [1.1.1.1]")
    var begun = complete
    for name in ["lxzk03", "lxb003"].map(Samples.name) { begun.nodes[name] = .notRunning }
    // The upgrade needs one more package on this node.
    if case .facts(var facts)? = begun.nodes[Samples.name("lxb001")] {
      facts.prerequisites = [PrerequisiteRecord(item: "package:net-tools", state: .missing)]
      begun.nodes[Samples.name("lxb001")] = .facts(facts)
    }
    var bare = complete
    bare.only.networks = []
    bare.only.pools = []
    bare.only.poolContents = nil
    var mixed = spec
    mixed.nodes[6].existing = ExistingMachine(hostKey: [])
    let scripted = [
      (Samples.wanted(mixed), Samples.empty), (changed, complete), (changed, begun),
    ].map { wanted, observed in
      let wanted = customized(wanted)
      return (wanted.spec, Planner(wanted, observed: observed).plan())
    }
    var imported = Samples.wanted()
    imported.spec.nodes.removeAll { $0.role == .bootstrap }
    var unasked = stopped
    unasked.workloads = .failure(ForgeError(.unreachable, "most masters are off"))
    var recovered = Samples.wanted(spec)
    recovered.installer.recoveredVersion = spec.dcos.version
    var unknown = stopped
    for index in spec.nodes.indices {
      unknown.only.domains[index].metadata?.reset(to: .installing)
    }
    let agent = [Samples.name("lxb001")]
    var masterOff = Samples.complete()
    masterOff.only.domains[1].state = .shutoff
    masterOff.nodes[Samples.name("lxzk01")] = nil
    let erasing = [(Samples.complete(), false), (masterOff, true)].map { observed, usesLayer in
      let request = Request(.wipe(agent, .cluster(until: .health)), usesPreparedLayer: usesLayer)
      return (Samples.spec, Planner(Samples.wanted(), observed: observed, request).plan())
    }
    var draining = Samples.wanted()
    draining.spec.dcos.version = DCOSVersion(2, 2, 1)
    let markingGone = [agent, agent + [Samples.name("lxzk02")]].map { nodes in
      let request = Request(.wipe(nodes, .cluster(until: .health)), usesPreparedLayer: false)
      return (
        draining.spec, Planner(draining, observed: Samples.complete(draining), request).plan()
      )
    }
    var keepingDataDisks = Samples.complete()
    keepingDataDisks.only.domains[4].metadata?.reset(systemDiskWipe: .agreed)
    let undoing = [(Samples.spec, Samples.plan(.undoWipe(agent), on: keepingDataDisks))]
    let wipes = erasing + markingGone + undoing
    return scripted + wipes + dayTwoPlans + removalPlans + layerPlans + [
      rebuildPlan, reimagePlan,
      (spec, Planner(recovered, observed: unknown).plan()),
      (imported.spec, Planner(imported, observed: Samples.empty).plan()),
      (mixed, Planner(Samples.wanted(mixed), observed: Samples.empty).plan()),
      (Samples.spec, Planner(Samples.wanted(), observed: Samples.empty).plan()),
      (spec, Planner(Samples.wanted(spec), observed: Samples.empty).plan()),
      (spec, Planner(Samples.wanted(spec), observed: stopped).plan()),
      (
        Samples.spec(on: 2),
        Planner(Samples.wanted(Samples.spec(on: 2)), observed: Samples.empty(on: 2)).plan()
      ),
      (spec, Planner(Samples.wanted(spec), observed: unasked).plan()),
      (spec, wipe(complete).plan()),
      (spec, wipe(oneDown).plan()),
      (spec, wipe(complete, rejoins: false).plan()),
      (spec, wipe(complete, force: true).plan()),
      (spec, wipe(bare, rejoins: false).plan()),
      (smaller.spec, Planner(smaller, observed: complete).plan()),
      (spec, Planner(changed, observed: complete).plan()),
      (spec, Planner(changed, observed: begun).plan()),
    ]
  }

  /// Plans that build prepared layers. Two layers also wait for the DC/OS packages, one in a first
  /// `up` and one in a wipe, and another is built on two hypervisors.
  private var layerPlans: [(spec: ClusterSpec, plan: Plan)] {
    let large = Samples.wanted().withInstaller(size: 900_000_000)
    let wipedNodes = ["lxcm02", "lxb001"].map(Samples.name)
    var wiped = large
    var observed = Samples.complete(large).recordingWipe(of: wipedNodes)
    for name in wipedNodes {
      wiped.keys.hosts[name]?.generation = 2
      observed.nodes[name] = nil
    }
    var crowded = Samples.spec(on: 2)
    crowded.parallel.preparations = 1
    var outdated = observed
    outdated.only.domains[5].metadata?.record(.drained)
    outdated.only.domains[6].metadata?.access = nil
    outdated.only.domains[6].metadata?.parts[.resolvers] = "9.9.9.9"
    for case (let name, .facts(var facts)) in observed.nodes {
      facts.filter = FilterReport(.loaded(digest: "old"), isInUse: true)
      facts.isTimeSet = false
      outdated.nodes[name] = .facts(facts)
    }
    return [
      (large.spec, Planner(large, observed: Samples.empty).plan()),
      (large.spec, Planner(wiped, observed: outdated, wiped: wipedNodes, force: true).plan()),
      (large.spec, Planner(wiped, observed: outdated).plan()),
      (large.spec, Planner(wiped, observed: observed, wiped: wipedNodes, force: true).plan()),
      (crowded, Planner(Samples.wanted(crowded), observed: Samples.empty(on: 2)).plan()),
    ]
  }

  /// A plan that resumes replacing a system disk after the hypervisor lost its pool and network.
  private var reimagePlan: (spec: ClusterSpec, plan: Plan) {
    var observed = Samples.complete()
    observed.only.domains[4].metadata?.reset(systemDiskWipe: .agreed)
    observed.only.domains[4].metadata?.access = nil
    observed.only.networks = []
    observed.only.pools = []
    observed.only.poolContents = nil
    observed.nodes = [:]
    return (Samples.spec, Planner(Samples.wanted(), observed: observed).plan())
  }

  private func customized(_ wanted: WantedCluster) -> WantedCluster {
    var wanted = wanted
    wanted.genconf.ipDetect += "#"
    wanted.spec.ssh.authorizedKeys = [Samples.publicLine(200)]
    for index in 4...6 { wanted.spec.nodes[index].attributes = ["rack:r2"] }
    wanted.spec.network.resolvers = [Samples.address("1.1.1.1")]
    wanted.spec.site.scripts = ScriptSpec.Phase.allCases.map { ScriptSpec(file: "/s", phase: $0) }
    return wanted
  }

  private var migrationPlan: Plan {
    var observed = Samples.complete()
    observed.only.domains[4].disks = [.init("/pool/moved.qcow2", target: "vda")]
    observed.only.keptDisks = [
      KeptDisk(
        id: VolumeID("moved.qcow2", in: "pool", on: "hv1"), node: Samples.spec.nodes[4].name,
        generation: 1, purpose: "system disk",
        volume: .init(name: "", capacity: .gibibytes(1), allocation: .gibibytes(1), modified: 1),
        supersededOn: "hv2")
    ]
    return Planner(Samples.wanted(), observed: observed).plan()
  }

  /// A plan that repairs a cluster in which two masters are being wiped and all VMs are off.
  private var rebuildPlan: (spec: ClusterSpec, plan: Plan) {
    var spec = Samples.spec
    spec.dcos.version = Samples.must(DCOSVersion("2.2.1"))
    var wanted = Samples.wanted(spec)
    let lost = ["lxzk01", "lxzk02"].map(Samples.name)
    var observed = Samples.complete(wanted).recordingWipe(of: lost)
    for name in lost { wanted.keys.hosts[name]?.generation = 2 }
    for index in observed.only.domains.indices { observed.only.domains[index].state = .shutoff }
    observed.only.domains[4].metadata?.record(.drained)
    observed.nodes = [:]
    return (spec, Planner(wanted, observed: observed, Request(.repair())).plan())
  }

  /// Plans with snapshots, kept disks, `destroy`, `restore`, a reboot and a failed resize.
  private var removalPlans: [(spec: ClusterSpec, plan: Plan)] {
    let id = VolumeID("kept.qcow2", in: "pool", on: "")
    let kept = KeptDisk(
      id: id, node: Samples.name("lxb009"), generation: 1, purpose: "system disk",
      volume: VolumeRecord(
        name: id.name, capacity: .gibibytes(1), allocation: .gibibytes(1), modified: nil))
    var resized = Samples.wanted()
    var failed = Samples.complete()
    resized.spec.nodes[5].size.memory = .gibibytes(9)
    failed.only.domains[4].metadata?.reset(disks: .setUp, marks: [.rejoin, .reactivation])
    for index in [1, 4] {
      failed.only.domains[index].state = .shutoff
      failed.nodes[Samples.spec.nodes[index].name] = nil
    }
    var restoring = Restoration(
      BackupArchive(path: "", file: .placeholder, clusterID: "", release: ""))
    restoring.stores = BackupStore.allCases
    var copy = Problem(.replicatedLogLost, on: Samples.name("lxzk01"), seen: "", .copyLog)
    copy.recipients = [Samples.name("lxzk02")]
    let mesos = [copy, Problem(.agentGone, on: Samples.name("lxb001"), seen: "", .reregister)]
    var unfinished = Samples.complete()
    unfinished.only.domains[4].metadata?.reset(to: .installing)
    var full = Samples.complete()
    full.only.keptDisks = [kept]
    full.only.snapshots = full.domains.map { .init(domain: $0.uuid, name: "a", made: 1, disks: []) }
    var lost = Samples.complete()
    var poolless = full
    lost.only.domains.remove(at: 3)
    lost.only.poolContents?.volumes.removeAll { $0.hasPrefix("lxzk03") }
    lost.nodes = [:]
    poolless.only.pools[0].isActive = false
    let actions: [Request.Action] = [
      .snapshot(.create(id: "b"), name: "b"), .snapshot(.restore, name: "a"),
      .snapshot(.delete, name: "a"),
      .deleteDisks([id]), .destroy(keepsImage: false), .restore(restoring), .rotateKeys,
      .repair(.insideNodes(mesos, awaitsHealth: true)),
    ]
    var rotating = customized(Samples.wanted())
    let master = Samples.name("lxzk01")
    rotating.keys.hosts[master]?.next = Samples.wanted().keys.hosts[Samples.name("lxzk02")]?.key
    var stale = Samples.complete()
    for case (let name, .facts(var facts)) in stale.nodes {
      facts.staleUnits = [Preparation.dockerUnit]
      facts.prerequisites.append(PrerequisiteRecord(item: "proxy", state: .missing))
      stale.nodes[name] = .facts(facts)
    }
    var proxied = Samples.wanted().adding("use_proxy: 'true'")
    proxied.spec.nodes[4].attributes = ["rack:r2"]
    let plans = [
      Planner(rotating, observed: full, Request(.followBoots([master], of: .snapshot)))
        .plan(),
      Planner(proxied, observed: stale).plan(),
      migrationPlan, Samples.plan(.up(), on: lost), Planner(resized, observed: failed).plan(),
      Samples.plan(.snapshot(.restore, name: "a"), on: poolless),
      Samples.plan(.repair(.machines(rebooting: [Samples.name("lxb001")])), on: unfinished),
    ]
    return (plans + actions.map { Samples.plan($0, on: full) }).map { (Samples.spec, $0) }
  }

  /// Plans that stop, resize, resume and repair a running cluster.
  private var dayTwoPlans: [(spec: ClusterSpec, plan: Plan)] {
    let complete = Samples.complete()
    var spec = Samples.spec
    spec.hypervisors[0].autostart = true
    spec.site.scripts = [ScriptSpec(file: "/s", phase: .beforePrerequisites)]
    for index in spec.nodes.indices {
      spec.nodes[index].size.dataDisks = [DataDisk(mount: "/dcos/volume0", size: .gibibytes(1))]
    }
    var paused = complete
    for index in paused.only.domains.indices {
      paused.only.domains[index].state = .paused
      paused.only.domains[index].metadata?.reset(disks: .setUp, marks: [.reactivation])
    }
    paused.nodes = [:]
    paused.only.domains[0].metadata?.access = nil
    paused.only.networks = []
    paused.only.pools = []
    paused.only.poolContents = nil
    paused.only.domains[4].metadata?.parts[.attributes] = "rack:r1"
    paused.only.domains[4].metadata?.reset(
      systemDiskWipe: .recovering, disks: .setUp, marks: [.reactivation])
    var drained = complete
    drained.only.domains[4].metadata?.record(.drained)
    let patch = Request(
      .power(.restart, spec.nodes.map(\.name)), patch: Patch(run: "a", check: "b"))
    let problems = [Problem.Resolution.stepClock, .resync, .repairEpoch].map {
      Problem(.unhealthy, on: Samples.name("lxzk01"), seen: "", $0)
    }
    let plans =
      [
        Planner(Samples.wanted(spec), observed: Samples.empty).plan(),
        Planner(Samples.wanted(spec), observed: complete).plan(),
        Planner(Samples.wanted(), observed: paused).plan(),
        Planner(Samples.wanted().adding("resolvers: [1.1.1.1]"), observed: drained).plan(),
        Samples.plan(.repair(.insideNodes(problems, awaitsHealth: true))),
        Samples.plan(.power(.stop, [Samples.name("lxb001")])),
        Planner(Samples.wanted(), observed: complete, patch).plan(),
      ]
      + PowerAction.allCases.map {
        Samples.plan(.power($0, spec.nodes.map(\.name)), on: paused)
      }
    return plans.map { (spec, $0) }
  }
}
