/// A program that installs packages on the workstation. The raw value is its name.
package enum PackageManager: String, CaseIterable, Sendable {
  case dnf, zypper, pacman, yum
  case apt = "apt-get"

  func installation(of program: Workstation.Program) -> AdvisedCommand {
    let name =
      switch (program, self) {
      case (.ssh, .apt): "openssh-client"
      case (.ssh, .pacman): "openssh"
      case (.ssh, _): "openssh-clients"
      case (.xorriso, .pacman): "libisoburn"
      case (.xorriso, _), (.curl, _), (.tar, _): program.rawValue
      }
    return .local([rawValue, self == .pacman ? "-S" : "install", name], asRoot: true)
  }
}

extension Remedy {
  package static func install(_ program: Workstation.Program) -> Remedy {
    .external(
      .configureHost, "install it",
      command: AdvisedOptions.current.packageManager.installation(of: program))
  }
}
