extension Move {
  package static let repair = Move.run("repair --auto")

  /// For a partial installation, since DC/OS has no uninstaller.
  package static let replaceVM = Move.run("repair --auto", to: "replace the VM")

  package static let reimageMachine = Move.external(
    .reimageMachine, ExistingMachine.reimaging, erasing: "its system disk")

  package static func wipe(_ node: String) -> Move {
    .run("wipe \(node) --rejoin", to: "reimage the node", erasing: "all of its disks")
  }
}
