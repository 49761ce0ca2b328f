package import ForgeModel

/// Contains the hypervisors of a cluster, keyed by their names in the cluster file.
package struct Hypervisors: Sendable {
  /// The hypervisors' names are in the order of the cluster file.
  package let names: [String]
  private let byName: [String: any Hypervisor]
  /// Maps each hypervisor that the run skips to the error from the attempt to reach it.
  package private(set) var excluded: [String: ForgeError] = [:]

  /// Creates the collection for a cluster with a single hypervisor, whose name is the empty string.
  package init(_ only: any Hypervisor) { self.init([("", only)]) }

  package init(_ all: [(name: String, hypervisor: any Hypervisor)]) {
    names = all.map(\.name)
    byName = Dictionary(all.map { ($0.name, $0.hypervisor) }) { first, _ in first }
  }

  /// Returns a copy in which calls to the `unreachable` hypervisors fail immediately with the given
  /// errors. ``domains()`` skips those hypervisors.
  package func excluding(_ unreachable: [String: ForgeError]) -> Hypervisors {
    var hypervisors = self
    hypervisors.excluded.merge(unreachable) { first, _ in first }
    return hypervisors
  }

  /// Returns the hypervisor with this name. In a cluster with a single hypervisor, pass nil or the
  /// empty string.
  package func named(_ name: String?) throws(ForgeError) -> any Hypervisor {
    if let error = excluded[name ?? ""] { throw error }
    guard let hypervisor = byName[name ?? ""] else {
      throw ForgeError(
        .internalFault, "is not a hypervisor of this cluster", on: name ?? "", disposition: .final)
    }
    return hypervisor
  }

  /// Runs `body` concurrently on every hypervisor, and returns the results keyed by hypervisor
  /// name.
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

  /// Lists the domains of all hypervisors, each tagged with its hypervisor's name. Throws if a
  /// hypervisor that is not excluded cannot be queried.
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

  /// Lists the domains, each tagged with `name`, which is this hypervisor's name in the cluster
  /// file.
  package func domains(as name: String, withDefinitions: Bool = false) async throws(ForgeError)
    -> [DomainRecord]
  {
    var domains = try await domains(withDefinitions: withDefinitions)
    for index in domains.indices { domains[index].hypervisor = name }
    return domains
  }
}
