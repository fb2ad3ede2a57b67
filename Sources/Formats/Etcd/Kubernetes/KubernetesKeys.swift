/// Recognizes the data of a Kubernetes API server.
public enum KubernetesKeys {
    /// An API server coordinates compactions with the last key, whatever its prefix is.
    private static let marks: [String] = KubernetesKeyParts.registries + ["compact_rev_key"]
    private static let markBytes: [[UInt8]] = marks.map { Array($0.utf8) }

    /// Whether a key shows that the data is that of an API server.
    static func isMarked(_ key: UnsafeRawBufferPointer) -> Bool { markBytes.contains { key.starts(with: $0) } }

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
