import Etcd
import Model

/// Adds up the resources of each Kubernetes namespace.
struct NamespaceTotals {
    /// The number of namespaces that are listed separately, which limits the size of the record.
    static let listed: Int = 20
    /// The number of objects in a page of kubectl and of client-go's informers.
    private static let pageSize: Int = 500

    /// The namespaces with the most data, the largest first; then one entry for all others.
    private(set) var entries: [KeyspaceNamespace] = []
    /// The number of namespaces that have keys; nil if there is none.
    private(set) var count: Int64?

    /// Adds up prefixes such as `/registry/pods/default/`; `earlier` are the entries of the previous report.
    init(_ prefixes: [KeyspaceProfile.Prefix], after earlier: [KeyspaceNamespace]?) {
        // The prefixes beyond the limit of a profile have an empty name, and so are among the others.
        var groups = Dictionary(grouping: prefixes) { Array($0.name.split(separator: UInt8(ascii: "/")).last ?? []) }
        var others = groups.removeValue(forKey: []) ?? []
        let all = groups.map { (total: Self.total(of: $1, named: EtcdKey($0).label), prefixes: $1) }.sorted {
            ($1.total.bytes, $0.total.name) < ($0.total.bytes, $1.total.name)
        }
        let used = all.count { $0.total.keys > 0 }
        count = used > 0 ? Int64(used) : nil
        entries = all.prefix(Self.listed).map { total, _ in
            var total = total
            total.previousBytes = earlier?.first { $0.name == total.name }?.bytes
            return total
        }
        others += all.dropFirst(Self.listed).flatMap(\.prefixes)
        if !others.isEmpty { entries.append(Self.total(of: others, named: "")) }
    }

    private static func total(of prefixes: [KeyspaceProfile.Prefix], named name: String) -> KeyspaceNamespace {
        var total = KeyspaceNamespace()
        total.name = name
        for prefix in prefixes {
            total.keys += Int64(prefix.keys)
            total.bytes.bytes += Int64(prefix.bytes)
            total.versionBytes.bytes += Int64(prefix.recordBytes)
            total.listRequests += Int64((prefix.keys + pageSize - 1) / pageSize)
        }
        if let largest = prefixes.filter({ $0.keys > 0 && !$0.name.isEmpty }).max(by: { $0.bytes < $1.bytes }) {
            (total.largestList, total.largestListBytes) = (EtcdKey(largest.name).label, ByteCount(Int64(largest.bytes)))
        }
        return total
    }
}
