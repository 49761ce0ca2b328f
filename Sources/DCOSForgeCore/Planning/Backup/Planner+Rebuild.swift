import ForgeDCOS
package import ForgeModel
import ForgeNodeProtocol

/// Too few masters have the cluster's data for a quorum, or the rebuild after that is unfinished.
struct LostMajority: Sendable {
  var lost: [NodeName]
  var survivors: [NodeName]
  /// Whether all masters have staged the survivor's data, and some may have run with them since.
  var isCommitted: Bool
  /// Those of the lost masters whose disks may be in a pool that cannot be listed yet.
  var unlisted: Set<NodeName>
  /// Whether the disks came back before any master had more than its services stopped.
  var isAbandoned = false
  /// What must come first, if the data may not be lost at all.
  var doubt: Move?

  var summary: String {
    if isCommitted || lost.isEmpty { return "a rebuild of the masters was interrupted" }
    return survivors.isEmpty
      ? "no master has the cluster's data" : "a majority of the masters have lost their data"
  }

  var details: String {
    [("no data on", lost), ("data on", survivors)].filter { !$1.isEmpty }
      .map { "\($0) " + $1.map(\.description).joined(separator: ", ") }.joined(separator: "; ")
  }
}

/// Empty masters that form a quorum overwrite the survivors' ZooKeeper, so `repair` restores a
/// survivor's data on all masters before any of them starts.
extension Planner {
  private enum Holding {
    case data, nothing
    /// No quorum gate has opened over the master, and it does not answer.
    case unknown
    /// DC/OS is installed, and nothing shows that it has joined the others.
    case unjoined
  }

  private func holding(_ master: Situation, isCommitted: Bool) -> Holding {
    let name = master.node.name
    switch master.transition {
    case .create:
      let mayExist = observed.strays.contains(name) || emptyPools.contains(placement[name])
      return master.returns || mayExist && !wiping.contains(name) ? .data : .nothing
    case .remake, .replace: return .nothing
    default: if hasLostDisk(master.node) { return .nothing }
    }
    let isProved = master.vm?.mark.awaitsProof != true
    guard let facts = master.facts else { return isProved || isCommitted ? .data : .unknown }
    if facts.dcos == .absent || facts.dcos == .installing { return .nothing }
    if let state = facts.rebuild { return state == .target && !isCommitted ? .nothing : .data }
    if isProved || facts.master?.electing ?? 0 > 0 { return .data }
    return facts.dcos.isFinished ? .unjoined : .nothing
  }

  /// Whether the node's VM is off, and its system disk is gone.
  package func hasLostDisk(_ node: NodeSpec) -> Bool {
    vm(of: node.name)?.record.state.hasMemory == false && missingDisk(of: node) != nil
  }

  func findLostMajority() -> LostMajority? {
    let masters = spec.nodes(.master).map(situation)
    let states = masters.compactMap(\.facts?.rebuild)
    let holdings = masters.map { holding($0, isCommitted: states.contains(.committed)) }
    let lost = zip(masters, holdings).filter { $1 != .data }.map(\.0)
    let survivors = zip(masters, holdings).filter { $1 == .data }.map(\.0)
    let hasQuorum = survivors.count > masters.count / 2
    if states.isEmpty {
      guard !hasQuorum, holdings.contains(.nothing) || holdings.contains(.unknown),
        survivors.isEmpty ? wereLostByAccident(lost) : hadQuorum(survivors, with: lost)
      else { return nil }
    }
    let unlisted = lost.filter { $0.transition == .create }.map(\.node.name).filter {
      volumes[placement[$0]] == nil && !wiping.contains($0)
    }
    var loss = LostMajority(
      lost: lost.map(\.node.name), survivors: survivors.map(\.node.name),
      isCommitted: hasQuorum && states.contains(.committed), unlisted: Set(unlisted))
    loss.isAbandoned = hasQuorum && states.allSatisfy { $0 == .source }
    guard states.isEmpty, wiping.isEmpty else { return loss }
    let silent = zip(masters, holdings).count { $1 == .unknown && $0.vm?.mark.hasAnswered == true }
    let marks = owned.map(\.mark) + keptDisks.compactMap(\.mark)
    if let other = marks.first(where: {
      $0.role == .master && !$0.awaitsProof && spec.node($0.node) == nil
    }) {
      loss.doubt = .revert("put the master \(other.node) back into the cluster file")
    } else if survivors.count + silent > masters.count / 2 {
      loss.doubt = .run("diagnose", to: "reach the silent masters, which may have the data")
    }
    return loss
  }

  /// False during the first installation.
  ///
  /// Existing machines have no metadata, but agents are installed only behind a quorum.
  private func hadQuorum(_ survivors: [Situation], with lost: [Situation]) -> Bool {
    let hasKeptDisk = survivors.contains { $0.returns || $0.vm?.mark.awaitsProof == false }
    return hasInstalledMember || hasKeptDisk && lost.contains { $0.vm == nil }
      || observed.nodes.values.contains { node in
        guard case .facts(let facts) = node, case .installed(let role) = facts.dcos else {
          return false
        }
        return role.isAgent
      }
  }

  /// False if the operator has wiped them.
  ///
  /// A wipe raises the generation, and leaves a master without a VM only for a moment.
  private func wereLostByAccident(_ masters: [Situation]) -> Bool {
    masters.contains { master in
      let node = master.node
      guard node.existing == nil, !erasesLeftovers(of: node.name) else { return false }
      if let mark = master.vm?.mark {
        return !mark.awaitsProof && !mark.pending.contains(.wipe) && missingDisk(of: node) != nil
      }
      let hasBooted = volumes[placement[node.name]]?.contains(blueprint.volumes(node).metadata)
      return hasBooted == true && !owned.isEmpty
        || hasInstalledMember
          && (blueprint.generation(node) == 1 || masters.allSatisfy { $0.vm == nil })
    }
  }

  /// The loss that this command repairs; a wipe of masters goes on to install them.
  var rebuild: LostMajority? {
    guard let loss = lostMajority, loss.unlisted.isEmpty, loss.doubt == nil else { return nil }
    return command == .repair || loss.lost.contains(where: erasesLeftovers) ? loss : nil
  }

  var lostMajorityRefusal: ForgeError? {
    guard let loss = lostMajority, loss.unlisted.isEmpty, rebuild == nil else { return nil }
    let purpose =
      loss.survivors.isEmpty
      ? "create new masters for a restore, and keep the agents"
      : "rebuild the masters from the surviving data"
    return ForgeError(
      .refused, loss.summary, on: spec.name, observed: loss.details,
      next: loss.doubt.map { [$0] } ?? [
        .revert("if you added masters or removed a hypervisor by mistake, revert that"),
        .run("repair --auto", to: purpose),
      ],
      advice: loss.isCommitted ? "" : "if their disks still exist, bring those back instead",
      code: loss.survivors.isEmpty ? .mastersLost : .majorityLost)
  }

  var rebuildProblems: [Problem] {
    guard let loss = rebuild else { return [] }
    let seen = ([loss.summary, loss.details] + rebuildWarnings).joined(separator: "\n")
    return [Problem(loss.survivors.isEmpty ? .mastersLost : .majorityLost, seen: seen, .rebuild)]
  }

  /// A new Marathon has a new framework ID, and leaves the volumes of any other alone
  /// (`OfferMatcherReconciler.scala`).
  var rebuildWarnings: [String] {
    guard let loss = rebuild, !loss.isAbandoned else { return [] }
    guard !loss.survivors.isEmpty else {
      return [
        "the new masters start empty, and agents keep their volumes: run "
          + "`dcosforge restore BACKUP --force` before you deploy anything"
      ]
    }
    let stale =
      "changes that the survivor missed are lost, and schedulers destroy the persistent volumes "
      + "that were created while it was down"
    let users =
      "the IAM database starts empty, and the first login becomes administrator: afterwards, run "
      + "`dcosforge restore BACKUP --only users`, or add the users again"
    return Restoration(rebuilding: spec).stores.contains(.users) ? [stale, users] : [stale]
  }

  func rebuildSteps(_ situations: [Situation]) -> [PlannedStep] {
    guard let loss = rebuild else { return [] }
    let masters = situations.filter { $0.node.role == .master }
    var names = loss.isCommitted ? loss.survivors : masters.map(\.node.name)
    var steps: [PlannedStep] = []
    if loss.survivors.isEmpty || loss.isAbandoned {
      // Without survivors, the last one was lost in the middle of a rebuild.
      names = masters.filter { $0.facts?.rebuild != nil }.map(\.node.name)
    } else {
      steps = (loss.isCommitted ? [] : stagingSteps(loss)) + replacementSteps(on: names, situations)
    }
    return steps
      + names.flatMap {
        [
          step(.resumeServices, $0, reason: "start the services"),
          step(.finishRebuild, $0, reason: "until then, repair resumes the rebuild"),
        ]
      }
  }

  private func stagingSteps(_ loss: LostMajority) -> [PlannedStep] {
    var save = step(
      .saveSurvivor, reason: loss.details, requires: loss.survivors.map { StepID(.reachable, $0) })
    save.arguments = .saveSurvivor(among: loss.survivors)
    return [save]
      + loss.lost.map { step(.fenceMaster, $0, reason: "an empty master must not vote") }
      + spec.nodes(.master).map { step(.stageBackup, $0.name, reason: "copy the survivor's data") }
  }

  private func replacementSteps(on masters: [NodeName], _ all: [Situation]) -> [PlannedStep] {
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
      clients += all.filter { $0.node.role.isAgent && $0.install == nil }.map(\.node.name)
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
