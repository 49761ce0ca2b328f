import ForgeModel
import ForgeNodeProtocol

/// The planner that rebuilds the masters after a majority of them have lost their data. Empty
/// masters that form a quorum would overwrite the ZooKeeper data of the survivors. `repair`
/// therefore restores a survivor's data on all masters before any of them starts.
struct RebuildPlanner {
  let spec: ClusterSpec
  let request: Request
  let lostMajority: LostMajority?
  let observed: ObservedCluster
  let step: StepFactory

  /// The lost majority, if the command recovers from it, as `repair` and a lost master's wipe do.
  var rebuild: LostMajority? {
    guard let loss = lostMajority, loss.unlisted.isEmpty, loss.remedyBeforeRebuild == nil,
      !loss.disksMayReturn
    else {
      return nil
    }
    return request.command == .repair || loss.lost.contains(where: request.erasesDisks)
      ? loss : nil
  }

  var refusal: ForgeError? {
    guard let loss = lostMajority, loss.unlisted.isEmpty, rebuild == nil else { return nil }
    let purpose =
      loss.survivors.isEmpty
      ? "create new masters for a restore, and keep the agents"
      : "rebuild the masters from the surviving data"
    var rebuild = loss.disksMayReturn ? Remedy.replaceMissingDisks : .repair
    rebuild.purpose = (loss.disksMayReturn ? "if their disks are lost for good, " : "") + purpose
    return ForgeError(
      .refused, loss.summary, on: spec.name, observed: loss.details,
      next: loss.remedyBeforeRebuild.map { [$0] } ?? [
        loss.disksMayReturn
          ? .restoreVolume
          : .revert("if you added masters or removed a hypervisor by mistake, revert that"),
        rebuild,
      ],
      note: loss.isCommitted || loss.disksMayReturn
        ? "" : "if their disks still exist, bring those back instead",
      code: loss.survivors.isEmpty ? .mastersLost : .majorityLost)
  }

  var problems: [Problem] {
    guard let loss = lostMajority else { return [] }
    let seen = ([loss.summary, loss.details] + warnings).joined(separator: "\n")
    let kind: Problem.Kind = loss.survivors.isEmpty ? .mastersLost : .majorityLost
    if loss.disksMayReturn, let refusal {
      return [Problem(kind, seen: seen, .byHand, next: refusal.next)]
    }
    return rebuild == nil ? [] : [Problem(kind, seen: seen, .rebuild)]
  }

  /// The warnings about what a rebuild cannot recover. Without a restore, a new Marathon has a new
  /// framework ID, and ignores the volumes of any other framework (`OfferMatcherReconciler.scala`).
  var warnings: [String] {
    guard let loss = rebuild, !loss.isAbandoned else { return [] }
    guard !loss.survivors.isEmpty else {
      return [
        "the new masters start empty, and agents keep their volumes: run "
          + "\(dcosforge: "restore BACKUP --force") before you deploy anything"
      ]
    }
    let stale =
      "changes that the survivor missed are lost, and schedulers destroy the persistent volumes "
      + "that were created while it was down"
    let users =
      "the IAM database starts empty, and the first login becomes administrator: afterwards, run "
      + "\(dcosforge: "restore BACKUP --only users"), or add the users again"
    return Restoration(rebuilding: spec).stores.contains(.users) ? [stale, users] : [stale]
  }

  func steps(_ nodeStates: [NodeState]) -> [PlannedStep] {
    guard let loss = rebuild else { return [] }
    let masters = nodeStates.filter { $0.node.role == .master }
    var names = loss.isCommitted ? loss.survivors : masters.map(\.node.name)
    var steps: [PlannedStep] = []
    var volumes: [Loss] = []
    if loss.survivors.isEmpty || loss.isAbandoned {
      // An earlier rebuild has been called off, or has lost the last master with the old data.
      // Services are then resumed only on the masters that have a record of that rebuild.
      names = masters.filter { $0.facts?.rebuild != nil }.map(\.node.name)
    } else {
      steps = replacementSteps(on: names, nodeStates)
      if !loss.isCommitted {
        let comparison = VolumeComparison(spec, observed)
        volumes = comparison.losses(onSurvivors: loss.survivors, knowing: observed.knownVolumes)
        let staying = Set(nodeStates.filter { $0.transition == .keep }.map(\.node.name))
        let agents = comparison.askedAgents.filter(staying.contains)
        steps = stagingSteps(loss, asking: agents) + steps
      }
    }
    return steps
      + names.flatMap { name in
        var resume = step(.resumeServices, name, reason: "start the services")
        if name == names.first { resume.losses = volumes }
        return [
          resume, step(.finishRebuild, name, reason: "until then, repair resumes the rebuild"),
        ]
      }
  }

  /// Makes `save-survivor` wait for the installation of each survivor that gets a new system disk.
  /// Saving the data needs DC/OS's programs. That master cannot form a quorum in the meantime,
  /// because the other masters are fenced before they are installed.
  func installingSurvivorsFirst(_ steps: [PlannedStep]) -> [PlannedStep] {
    let survivors = rebuild?.survivors.map { StepID(.installMaster, $0) } ?? []
    let installs = steps.map(\.id).filter(survivors.contains)
    guard !installs.isEmpty else { return steps }
    return steps.map { step in
      var step = step
      if step.id.kind == .saveSurvivor { step.requires += installs }
      if step.id.kind == .remove { step.requires.removeAll { $0.kind == .saveSurvivor } }
      return step
    }
  }

  private func stagingSteps(_ loss: LostMajority, asking agents: [NodeName]) -> [PlannedStep] {
    let save = step(
      .saveSurvivor(among: loss.survivors), reason: loss.details,
      requires: loss.survivors.map { StepID(.reachable, $0) })
    let compare = step(
      .compareVolumes(agents: agents, with: .survivors(loss.survivors)),
      reason: "an app may have been deployed since the plan")
    return [save, compare]
      + loss.lost.map { step(.fenceMaster, $0, reason: "an empty master must not vote") }
      + spec.nodes(.master).map { step(.stageBackup($0.name), reason: "copy the survivor's data") }
  }

  private func replacementSteps(on masters: [NodeName], _ all: [NodeState]) -> [PlannedStep] {
    let stores = Restoration(rebuilding: spec).stores
    let erased =
      "what the newest surviving replica lacks"
      + (stores.contains(.users) ? ", and the IAM database" : "")
    var steps = masters.map { master in
      var replace = step(.replaceData, master, reason: "all masters start with the same data")
      replace.losses = [
        Loss(.interrupt, .services, of: master, "DC/OS's services, on all masters at once"),
        Loss(.erase, .data, of: master, erased),
      ]
      return replace
    }
    var clients = masters
    if stores.contains(.etcd) {
      steps.append(step(.restoreEtcdKeys, reason: "a snapshot lacks the keys of the v2 API"))
      clients += all.filter { $0.node.role.isAgent && $0.installReason == nil }.map(\.node.name)
    }
    return steps
      + clients.map { node in
        var restart = step(.restartClients, node, reason: "they have cached the replaced data")
        let services = masters.contains(node) ? "logins" : "Calico's daemons"
        restart.losses = [Loss(.interrupt, .services, of: node, "\(services), for a restart")]
        return restart
      }
  }
}
