import ForgeSupport

/// Simulated nodes print the same few thousand lines over and over, so their output is cached.
package final class OutputCache: Sendable {
  /// Once the cache has this many entries for one key type, they are dropped, so that memory stays
  /// bounded.
  private static let limit = 5_000

  private final class Entries<Key: Hashable, Value> {
    var values: [Key: Value] = [:]
  }

  private let kinds = Locked<[ObjectIdentifier: AnyObject]>([:])

  package init() {}

  /// Returns the cached value for the key, and calls `make` only if there is none. The result of
  /// `make` must therefore depend on nothing but the key. All callers that use the same key type
  /// and value type share their entries.
  func value<Key: Hashable, Value, Failure: Error>(
    of key: Key, _ make: () throws(Failure) -> Value
  ) throws(Failure) -> Value {
    let kind = ObjectIdentifier(Entries<Key, Value>.self)
    let known = kinds.withLock { ($0[kind] as? Entries<Key, Value>)?.values[key] }
    if let known { return known }
    let value = try make()
    kinds.withLock { kinds in
      let entries = kinds[kind] as? Entries<Key, Value> ?? Entries()
      if entries.values.count >= Self.limit { entries.values = [:] }
      entries.values[key] = value
      kinds[kind] = entries
    }
    return value
  }
}
