import Etcd
import Model

/// Places in the keyspace of a cluster that make the next page cheap; they are hints and may be outdated.
struct KeyPlaces: Sendable {
    /// The ends of the last pages, newest first.
    private var positions: [KeyPageReader.Position] = []
    /// The last key of the first page of each prefix, so that reading it again is cheap.
    private(set) var ends: [[UInt8]: [UInt8]] = [:]

    private static let limit = 32

    /// The prefixes at which Kubernetes stores the objects that there are many of.
    static let kubernetes = [
        "configmaps", "controllerrevisions", "deployments", "endpointslices", "events", "jobs", "leases", "minions",
        "namespaces", "persistentvolumes", "pods", "replicasets", "rolebindings", "secrets", "serviceaccounts",
        "services", "statefulsets",
    ].map { Array("/registry/\($0)/".utf8) }

    /// The place after a key, with the density of the keys before it if a page ended there.
    func position(after key: [UInt8]) -> KeyPageReader.Position {
        positions.first { $0.key == key } ?? KeyPageReader.Position(after: key)
    }

    /// Remembers the end of a page.
    ///
    /// - Parameters:
    ///   - page: The page.
    ///   - prefix: The prefix if it is its first page.
    mutating func note(_ page: KeyPageReader.Page, firstBelow prefix: [UInt8]?) {
        guard page.hasMore, let end = page.end else { return }
        positions.removeAll { $0.key == end.key }
        positions = [end] + positions.prefix(Self.limit - 1)
        guard let prefix else { return }
        if ends.count >= Self.limit { ends = [:] }
        ends[prefix] = end.key
    }

    /// The keys that a report names, and for a prefix of Kubernetes its parts by namespace.
    ///
    /// Ranges end at these keys, so no range of a first page contains a whole large prefix.
    static func fences(from report: KeyspaceReport, below prefix: [UInt8]) -> [[UInt8]] {
        let keys = report.largestKeys + report.mostWrittenKeys
        let named = (report.prefixes + report.namespaces).map(\.prefix) + keys.map(\.key)
        let text = String(decoding: prefix, as: UTF8.self)
        var namespaces: [String] = []
        if text.hasSuffix("/") {
            // `/registry/pods/default/` also shows that `/registry/events/default/` may exist.
            let names = Set(report.namespaces.compactMap { $0.prefix.split(separator: "/").last })
            namespaces = names.map { "\(text)\($0)/" }
        }
        // Names with escaped bytes are no keys.
        return (named + namespaces).filter { !$0.isEmpty && !$0.contains("\\x") }.map { Array($0.utf8) }
    }
}
