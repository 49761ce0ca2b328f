import ForgeSupport

/// A cache of script output, since simulated nodes print the same few thousand lines over and over.
package final class OutputCache: Sendable {
  /// The number of entries of one key type at which they are dropped, to keep memory bounded.
  private static let limit = 5_000

  private final class Entries<Key: Hashable, Value> {
    var values: [Key: Value] = [:]
  }

  private let kinds = Locked<[ObjectIdentifier: AnyObject]>([:])

  package init() {}

  /// Returns the cached value, or calls `make`, whose result must depend on nothing but the key.
  /// All callers with the same key type and value type share their entries.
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
