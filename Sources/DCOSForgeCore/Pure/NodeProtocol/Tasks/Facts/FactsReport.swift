package import ForgeModel

/// The facts that a node reports about itself in one SSH exchange.
package struct FactsReport: Hashable, Sendable {
  package var hostname: String
  package var prerequisites: [PrerequisiteRecord]
  package var clock: ClockRecord?
  /// Whether the time service already has the requested settings.
  package var isTimeSet: Bool
  package var dcos: DCOSState
  /// The version, installer and configuration that DC/OS was installed from, as one `NAME VALUE`
  /// line each, or nil if it was never installed.
  package var installedFrom: String?
  /// The active DC/OS version.
  package var release: DCOSVersion?
  /// The active configuration, reported only if it may differ from the installed one.
  package var active: ActiveConfiguration?
  /// The identity of a machine that dcosforge did not create, or nil for its own VMs.
  package var machine: MachineRecord?
  /// A VM's authorized SSH keys. Like `resolvers`, they are nil for an existing machine.
  package var keys: KeysReport?
  package var resolvers: ResolversReport?
  package var master: MasterRecord?
  package var filter: FilterReport?
  /// The Mesos attributes of an installed agent.
  package var attributes: AttributeRecord?
  /// The master's role in an unfinished `repair` that rebuilds a lost majority from a survivor.
  package var rebuild: RebuildState?
  /// Whether an unfinished restore or rebuild keeps the master's ZooKeeper from starting.
  package var isFenced = false
  package var restoring: UnfinishedRestore?
  /// The inputs of the last successful `dcos_generate_config.sh`, as one `NAME VALUE` line each.
  package var generated: String?
  /// The checksums of the last generated files, if the bootstrap node serves them.
  package var served: ServedFiles?
  /// The units that need a restart to use the configured proxy and CA certificates.
  package var staleUnits: [String] = []
  /// The digests of the operator's scripts that have succeeded on the node.
  package var scripts: Set<String> = []

  package init(
    hostname: String, prerequisites: [PrerequisiteRecord], clock: ClockRecord?, isTimeSet: Bool,
    dcos: DCOSState, installedFrom: String? = nil, generated: String? = nil,
    served: ServedFiles? = nil
  ) {
    self.hostname = hostname
    self.prerequisites = prerequisites
    self.clock = clock
    self.isTimeSet = isTimeSet
    self.dcos = dcos
    self.installedFrom = installedFrom
    self.generated = generated
    self.served = served
  }
}

/// The state of the DC/OS installation on a node. Setup has finished when
/// `/opt/mesosphere/active/dcos-config` exists and the marker `/opt/mesosphere/bootstrap` does not,
/// because DC/OS's `pkgpanda/actions.py` removes the marker last.
package enum DCOSState: Hashable, Sendable {
  case absent
  /// An installation whose `dcos_install.sh` or dcos-setup is still running.
  case installing
  case installed(NodeRole)
  /// The leftovers of an installation that is neither running nor finished. Only a wipe helps.
  case broken(String)
}

extension DCOSState {
  package var isFinished: Bool {
    if case .installed = self { true } else { false }
  }
}
