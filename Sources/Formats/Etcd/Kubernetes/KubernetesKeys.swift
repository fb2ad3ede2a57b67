/// Recognizes the data of a Kubernetes API server, under any prefix.
public enum KubernetesKeys {
    /// An API server coordinates compactions with the last key, whatever its prefix is.
    private static let marks: [String] = KubernetesKeyParts.registries + ["compact_rev_key"]
    private static let markBytes: [[UInt8]] = marks.map { Array($0.utf8) }
    /// How an object in protobuf and an encrypted one begin.
    private static let valueMarks: [[UInt8]] = ["k8s\0", "k8s:enc:"].map { Array($0.utf8) }
    /// How many of the first bytes of a value `isMarked` needs.
    static let markLength: Int = valueMarks.reduce(1) { max($0, $1.count) }
    /// The groups that come first below the prefix of an API server; it stores their objects as JSON.
    private static let firstGroups: [[UInt8]] = ["/apiextensions.k8s.io/", "/apiregistration.k8s.io/"].map {
        Array($0.utf8)
    }
    /// How many directories are tried at a member; each read walks the rest of its index.
    private static let mostDirectories: Int = 16
    private static let slash: UInt8 = UInt8(ascii: "/")

    /// Whether a key or its value shows that the data is that of an API server.
    static func isMarked(_ key: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer) -> Bool {
        if markBytes.contains(where: { key.starts(with: $0) }) { return true }
        if valueMarks.contains(where: { value.starts(with: $0) }) { return true }
        return value.first == UInt8(ascii: "{") && firstGroups.contains { key.firstRange(of: $0) != nil }
    }

    /// Whether a member has such keys: under a usual prefix, or first in one of the first directories below `/`.
    ///
    /// - Throws: `EtcdError`.
    public static func areIn(_ client: EtcdClient, timeout: Duration) async throws(EtcdError) -> Bool {
        for mark in marks.reversed()
        where try await client.count(.prefix(mark), isSerializable: true, timeout: timeout) > 0 {
            return true
        }
        var start: [UInt8] = [slash]
        for _ in 0..<mostDirectories {
            let request: RangeRequest = RangeRequest(
                .range(start, before: [slash + 1]), selection: .first(1), isSerializable: true)
            guard let first = try await client.range(request, timeout: timeout).keyValues.first else { break }
            if first.key.withUnsafeBytes({ key in first.value.withUnsafeBytes { isMarked(key, value: $0) } }) {
                return true
            }
            // The next directory of the second level, or of the first one if the key has no second.
            let end: Int? = first.key.indices.filter { first.key[$0] == slash }.dropFirst().prefix(2).last
            start = end.map { first.key[..<$0] + [slash + 1] } ?? first.key + [0]
        }
        return false
    }
}
