public import Model

/// Reads the keys of clusters for `.../etcdclusters/NAME/keys`, `.../value` and `.../changes`.
public struct ClusterKeys: Sendable {
    let page: @Sendable (KeyQuery) async throws(KeyReadingError) -> KeyPage
    let value: @Sendable (KeyQuery) async throws(KeyReadingError) -> StoredKey
    /// Reads a page of the keys that changed between two states.
    public var changes: @Sendable (ChangeQuery) async throws(KeyReadingError) -> StoredChanges = {
        query throws(KeyReadingError) in throw ClusterKeys.unknown(query.keys)
    }

    public init(
        page: @escaping @Sendable (KeyQuery) async throws(KeyReadingError) -> KeyPage,
        value: @escaping @Sendable (KeyQuery) async throws(KeyReadingError) -> StoredKey
    ) {
        self.page = page
        self.value = value
    }

    /// The source of a server without clusters.
    public static let nothing = ClusterKeys { query throws(KeyReadingError) in
        throw unknown(query)
    } value: { query throws(KeyReadingError) in
        throw unknown(query)
    }

    private static func unknown(_ query: KeyQuery) -> KeyReadingError {
        KeyReadingError(.notFound, "\(EtcdCluster.kind.qualifiedPlural) \"\(query.cluster)\" not found")
    }
}
