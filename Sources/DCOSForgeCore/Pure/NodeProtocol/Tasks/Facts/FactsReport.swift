package import ForgeModel

/// The facts that a node reports about itself in one SSH exchange.
package struct FactsReport: Hashable, Sendable {
  package var hostname: String
  package var prerequisites: [PrerequisiteRecord]
  /// This is the state of the node's clock, or nil if it could not be read.
  package var clock: ClockRecord?
  /// This is true if the node's time service already has the time synchronization settings that
  /// dcosforge asked about.
  package var isTimeSet: Bool
  package var dcos: DCOSState
  /// This lists the version, installer and configuration that DC/OS was installed from, as one
  /// `NAME VALUE` line each. It is nil if DC/OS was never installed.
  package var installedFrom: String?
  /// This is the active DC/OS version, or nil if none is active.
  package var release: DCOSVersion?
  /// This is the DC/OS configuration that is active on the node, which the node reports only if it
  /// may differ from the one that dcosforge installed.
  package var active: ActiveConfiguration?
  /// This identifies a machine that dcosforge did not create, and is nil for dcosforge's own VMs.
  package var machine: MachineRecord?
  /// `keys` and `resolvers` are a VM's authorized SSH keys and DNS resolvers, and are nil for a
  /// machine that dcosforge did not create.
  package var keys: KeysReport?
  package var resolvers: ResolversReport?
  /// On a master, this gives the active DC/OS version and the time since which the master can take
  /// part in elections. It is nil on other nodes.
  package var master: MasterRecord?
  /// These are the Mesos attributes of an installed agent, and are nil on other nodes.
  package var attributes: AttributeRecord?
  /// This is the master's role in an unfinished `repair` that restores a lost majority of masters
  /// from a survivor's data, or nil if there is no such repair.
  package var rebuild: RebuildState?
  /// Whether an unfinished restore or rebuild keeps the master's ZooKeeper from starting.
  package var isFenced = false
  /// On the bootstrap node, this lists the inputs of the last successful run of
  /// `dcos_generate_config.sh`, as one `NAME VALUE` line each.
  package var generated: String?
  /// On the bootstrap node, this is the SHA-256 of `dcos_install.sh`, provided that the nginx
  /// container is serving the last generated files.
  package var served: SHA256Sum?
  /// These are the digests of the operator's scripts that have succeeded on the node.
  package var scripts: Set<String> = []

  package init(
    hostname: String, prerequisites: [PrerequisiteRecord], clock: ClockRecord?, isTimeSet: Bool,
    dcos: DCOSState, installedFrom: String? = nil, generated: String? = nil,
    served: SHA256Sum? = nil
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
  /// The node has no trace of DC/OS.
  case absent
  /// `dcos_install.sh` or dcos-setup is still running on the node.
  case installing
  /// Setup has finished for the given role.
  case installed(NodeRole)
  /// The node has leftovers of an installation that is neither running nor finished, which only a
  /// wipe can fix.
  case broken(String)
}

extension DCOSState {
  /// This is true if setup has finished, regardless of the role.
  package var isFinished: Bool {
    if case .installed = self { true } else { false }
  }
}
