/// What an agent has for tasks, and how much of that no task uses.
package struct AgentCapacity: Hashable, Sendable {
  package struct Amount: Hashable, Encodable, Sendable {
    /// The unused part, even if it is reserved for a role.
    package var free: Double
    package var total: Double

    fileprivate init?(total: Double?, used: Double?) {
      guard let total, let used else { return nil }
      // Mesos counts in thousandths.
      free = (max(0, total - used) * 1000).rounded() / 1000
      self.total = total
    }
  }

  package var id: String
  package var ip: String
  /// Whether Mesos offers the agent's resources.
  package var isActive: Bool
  /// The CPUs, and the MiB of memory and disk. Each is nil if Mesos's value is absent or invalid.
  package var cpus, memory, disk: Amount?

  init(_ slave: MesosSummary.Slave) {
    id = slave.id
    ip = slave.address
    isActive = slave.isActive
    cpus = Amount(total: slave.resources?.cpus, used: slave.used?.cpus)
    memory = Amount(total: slave.resources?.memory, used: slave.used?.memory)
    disk = Amount(total: slave.resources?.disk, used: slave.used?.disk)
  }
}
