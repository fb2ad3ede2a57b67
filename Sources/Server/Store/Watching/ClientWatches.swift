package import Model

/// The watches that clients of the API have open for one kind.
package struct ClientWatches: Sendable {
    private let queries: [StoreQuery]

    /// Takes the watches with a receiver, which those of the API have while they are up to date.
    package init(of kind: Kind, in store: RecordStore) { queries = store.hub.queries(of: kind.tableName) }

    package var isEmpty: Bool { queries.isEmpty }

    /// Whether a watch gets the changes of a record.
    package func select(_ record: Record) -> Bool { queries.contains { $0.matches(record) } }

    /// Whether a watch is about this record alone, as that of `kubectl wait`.
    package func name(_ record: Record) -> Bool { queries.contains { $0.name != nil && $0.matches(record) } }
}
