extension Remedy {
  package static let repair = Remedy.run("repair --auto")

  package static let dropGoneAgentID = Remedy.external(
    .fixNode,
    "copy the data of its persistent volumes, which Marathon may erase once the agent returns, "
      + "then remove /var/lib/mesos/slave/meta/slaves/latest on the node")

  package static let restoreVolume = Remedy.external(
    .restoreVolume, "mount the pool's file system, or put the volume back")

  package static let replaceMissingDisks = Remedy.run(
    "repair --auto --replace-missing-disks",
    to: "if the missing disks are lost for good, replace them and keep all others")

  package static let selectStateDirectory = Remedy.retry(
    "select the cluster's state directory", with: "--state-dir")

  package static let renameCluster = Remedy.edit(
    "for a cluster of your own, choose another name and subnet, as with init --name and --cidr")

  /// The remedies for missing SSH keys. None erases data, as the cluster may be someone else's.
  package static let missingKeyRemedies: [Remedy] = [
    .external(.changeArguments, "run as the user who created the cluster"), selectStateDirectory,
    renameCluster,
    .run("adopt --identity FILE", to: "if ssh.authorized_keys lists a key of yours"),
  ]

  /// Returns the remedy for a VM that never accepted a login, as cloud-init does not run twice.
  package static func discardFirstBoot(_ node: String) -> Remedy {
    .run(
      ["stop", node, "--force"],
      to: "correct `image` or `ssh`, then stop the VM so that the next up creates it again")
  }

  package static func discardSavedState(_ node: String) -> Remedy {
    .run(
      ["stop", node, "--force"],
      to: "discard the saved memory, as a power cut would, so that the VM boots from its disks")
  }

  /// The remedy for a partial installation of DC/OS, which has no uninstaller.
  package static let replaceVM = Remedy.run("repair --auto", to: "replace the VM")

  package static var reimageMachine: Remedy {
    let isImported = AdvisedOptions.current.cluster?()?.imported != nil
    let place = isImported ? "your known_hosts" : "the cluster file"
    return .external(
      .reimageMachine,
      "reinstall this existing machine's operating system and put its new host key in \(place); "
        + "then run \(dcosforge: isImported ? "adopt" : "adopt --identity FILE") and "
        + "\(dcosforge: "up")",
      erasing: "its system disk")
  }

  package static func wipe(_ node: String) -> Remedy {
    .run(["wipe", node, "--rejoin"], to: "reimage the node", erasing: "all of its disks")
  }

  package static func undoWipe(_ nodes: some CommandArgument, to purpose: String = "undo the wipe")
    -> Remedy
  {
    .run(["wipe", nodes, "--undo"], to: purpose, erasing: "")
  }

  package static func systemDiskWipe(
    _ agents: some CommandArgument, to purpose: String = "reimage it and keep its data disks"
  ) -> Remedy {
    .run(["wipe", agents, "--keep-data-disks"], to: purpose, erasing: "the system disk")
  }

  package static func readLogs(of component: String, on node: NodeName) -> Remedy {
    .run(["logs", node, "--component", component], to: "find the cause")
  }

  package static func wipeWithoutCheckpoint(_ agent: NodeName) -> Remedy {
    .run(
      ["wipe", agent, "--keep-data-disks", "--force"],
      to: "if it is beyond repair, keep only the files on its data disks",
      erasing: "the system disk, with the reservations recorded there")
  }
}

extension AdvisedCommand {
  package var needsVM: Bool {
    let commands = ["console", "wipe", "stop", "start", "restart", "snapshot", "disks"]
    return isForHypervisor || commands.contains(subcommand ?? "")
  }
}

extension [Remedy] {
  /// The remedies that can work on the current cluster. An imported one has no VMs.
  package var possible: [Remedy] {
    guard AdvisedOptions.current.cluster?()?.imported != nil else { return self }
    let left = filter { $0.command?.needsVM != true }
    guard left.count < count else { return self }
    if contains(where: { $0.command?.subcommand == "wipe" }), !left.contains(.reimageMachine) {
      return left + [.reimageMachine]
    }
    return left.isEmpty ? [.external(.fixNode, "check the machine with your own tools")] : left
  }
  /// Inserts `wipe --keep-data-disks` before each full wipe of an agent VM with data disks.
  package func keepingDataDisks(of node: NodeSpec) -> [Remedy] {
    guard node.role.isAgent, node.existing == nil, !node.size.dataDisks.isEmpty else { return self }
    return flatMap { $0 == .wipe("\(node.name)") ? [.systemDiskWipe("\(node.name)"), $0] : [$0] }
  }
}
