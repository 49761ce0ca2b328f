package import ForgeModel

/// The hypervisors of a cluster, keyed by their names in the cluster file.
package struct Hypervisors: Sendable {
  /// The names, in the order of the cluster file.
  package let names: [String]
  private let byName: [String: any Hypervisor]
  /// The hypervisors that the run skips, with the error from the attempt to reach each.
  package private(set) var excluded: [String: ForgeError] = [:]

  package init(_ only: any Hypervisor) { self.init([("", only)]) }

  package init(_ all: [(name: String, hypervisor: any Hypervisor)]) {
    names = all.map(\.name)
    byName = Dictionary(all.map { ($0.name, $0.hypervisor) }) { first, _ in first }
  }

  /// Returns a copy in which calls to the `unreachable` hypervisors fail at once with their errors.
  package func excluding(_ unreachable: [String: ForgeError]) -> Hypervisors {
    var hypervisors = self
    hypervisors.excluded.merge(unreachable) { first, _ in first }
    return hypervisors
  }

  /// Returns the named hypervisor. For a cluster's only one, pass nil or the empty string.
  package func named(_ name: String?) throws(ForgeError) -> any Hypervisor {
    if let error = excluded[name ?? ""] { throw error }
    guard let hypervisor = byName[name ?? ""] else {
      throw ForgeError(
        .internalFault, "is not a hypervisor of this cluster", on: name ?? "", disposition: .final)
    }
    return hypervisor
  }

  package func onEach<Value: Sendable>(
    _ body: @escaping @Sendable (String, any Hypervisor) async throws(ForgeError) -> Value
  ) async -> [String: Result<Value, ForgeError>] {
    await withTaskGroup(of: (String, Result<Value, ForgeError>).self) { group in
      for name in names {
        group.addTask {
          do throws(ForgeError) {
            return (name, .success(try await body(name, named(name))))
          } catch {
            return (name, .failure(error))
          }
        }
      }
      return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
    }
  }

  /// Lists the domains of all hypervisors that are not excluded, tagged with their names.
  package func domains() async throws(ForgeError) -> [DomainRecord] {
    let answers = await onEach { (name, hypervisor) async throws(ForgeError) in
      try await hypervisor.domains(as: name)
    }
    var domains: [DomainRecord] = []
    for name in names where excluded[name] == nil { domains += try answers[name]?.get() ?? [] }
    return domains
  }
}

extension Hypervisor {
  package func ensurePool(_ definition: PoolDefinition) async throws(ForgeError) {
    try await ensurePool(definition, adoptingFiles: false)
  }

  package func domains() async throws(ForgeError) -> [DomainRecord] {
    try await domains(withDefinitions: false)
  }

  /// Lists the domains, tagged with this hypervisor's `name` in the cluster file.
  package func domains(as name: String, withDefinitions: Bool = false) async throws(ForgeError)
    -> [DomainRecord]
  {
    var domains = try await domains(withDefinitions: withDefinitions)
    for index in domains.indices { domains[index].hypervisor = name }
    return domains
  }
}
