extension Move {
  package static let repair = Move.run("repair --auto")

  /// For a partial installation, since DC/OS has no uninstaller.
  package static let replaceVM = Move.run("repair --auto", to: "replace the VM")

  package static let reimageMachine = Move.external(
    .reimageMachine, ExistingMachine.reimaging, erasing: "its system disk")

  package static func wipe(_ node: String) -> Move {
    .run("wipe \(node) --rejoin", to: "reimage the node", erasing: "all of its disks")
  }

  package static func reimage(
    _ agents: String, to purpose: String = "reimage it with its data disks"
  ) -> Move {
    .run("wipe \(agents) --keep-data-disks", to: purpose, erasing: "the system disk")
  }

  package static func reimageWithoutCheckpoint(_ agent: NodeName) -> Move {
    .run(
      "wipe \(agent) --keep-data-disks --force",
      to: "if it is beyond repair, keep only the files on its data disks",
      erasing: "the system disk, with the reservations recorded there")
  }
}

extension [Move] {
  /// For an agent with data disks: the reimage that keeps them, before the one that does not.
  package func keepingDataDisks(of node: NodeSpec) -> [Move] {
    guard node.role.isAgent, node.existing == nil, !node.size.dataDisks.isEmpty else { return self }
    return flatMap { $0 == .wipe("\(node.name)") ? [.reimage("\(node.name)"), $0] : [$0] }
  }
}
