/// Recognizes the data of a Kubernetes API server.
public enum KubernetesKeys {
    /// An API server coordinates compactions with the last key, whatever its prefix is.
    private static let marks: [String] = KubernetesKeyParts.registries + ["compact_rev_key"]

    /// Whether a database file has such keys, also among its older versions.
    ///
    /// - Throws: `DatabaseError`.
    public static func areIn(_ file: DatabaseFile) throws(DatabaseError) -> Bool {
        let marks = marks.map { Array($0.utf8) }
        var isFound = false
        try file.forEachRecord { (record) throws(DatabaseError) in
            guard !isFound else { return }
            let key = record.content.key
            isFound = marks.contains { key.starts(with: $0) }
        }
        return isFound
    }

    /// Whether a member has such keys.
    ///
    /// - Throws: `EtcdError`.
    public static func areIn(_ client: EtcdClient, timeout: Duration) async throws(EtcdError) -> Bool {
        for mark in marks where try await client.count(.prefix(mark), isSerializable: true, timeout: timeout) > 0 {
            return true
        }
        return false
    }
}
