import Archive
import Etcd

/// Where the selected keys of a source are, so that no request for a page has a far end or a huge answer.
///
/// etcd takes no writes while it counts the keys of a requested range, also those beyond the limit. It also builds each
/// answer in memory, and shows no size beforehand. A source with too many keys or bytes for that shows them in a snapshot.
/// The destination has the same keys, under their new names.
struct KeyspaceMap: Sendable {
    /// The average number of keys between two cuts.
    private static let distance: Int = 1000
    /// The size of a database in bytes up to which a member can afford any answer.
    private static let harmlessSize: Int64 = 64 << 20
    /// The number of keys that are read sooner in tiny pages than with a snapshot.
    private static let fewKeys: Int64 = 4096

    private var distribution: KeyDistribution = KeyDistribution()
    /// The most keys in a page if their sizes are unknown and can be large.
    private var pageKeys: Int = .max

    /// - Throws: `ReplicationError`; `CancellationError`.
    init(of source: ReadOnlySource, _ selection: KeySelection, harmlessSize: Int64 = harmlessSize) async throws {
        let (member, allowsFarRange): (EtcdClient, Bool) = try await source.perform { (client) throws(EtcdError) in
            (client, try await source.care.allowsFarRange(at: client))
        }
        let ranges: [KeyRange] = selection.parts.map(\.source)
        if allowsFarRange {
            // Some releases show the status only to the role root.
            if let size = try? await member.status().databaseSize, size <= harmlessSize { return }
            if try await Self.count(ranges, in: source) <= Self.fewKeys {
                pageKeys = 8
                return
            }
        }
        do {
            let snapshot: MemberCare.Snapshot = try await source.care.outline(of: member, "to find its keys")
            distribution = try await snapshot.read { outline in
                try KeyDistribution(
                    of: outline, in: ranges, distance: Self.distance, bytes: CopyReplication.defaultReading.pageBytes)
            }
        } catch let error as SnapshotFailure {
            guard allowsFarRange else { throw ReplicationError(error) }
            // A user that only reads gets no snapshot. Smaller pages would be too slow between distant sites.
            pageKeys = 128
        }
    }

    /// The number of keys in a part of the source; without cuts, the first page has counted them.
    func count(_ part: KeySelection.Part, firstPage: Int64) -> Int64 { distribution.counts[part.source] ?? firstPage }

    /// How a part is read at the source.
    func source(_ options: KeyspaceReader.Options) -> KeyspaceReader.Options {
        var options: KeyspaceReader.Options = options
        options.cuts = distribution.cuts
        options.maximumPageKeys = min(options.maximumPageKeys, pageKeys)
        return options
    }

    /// How a part is read at the destination.
    func target(_ options: KeyspaceReader.Options, _ part: KeySelection.Part) -> KeyspaceReader.Options {
        var options: KeyspaceReader.Options = source(options)
        options.cuts = distribution.cuts.filter(part.source.contains).map { cut in
            part.item.target + cut.dropFirst(part.item.prefix.count)
        }
        return options
    }

    private static func count(_ ranges: [KeyRange], in source: ReadOnlySource) async throws(ReplicationError) -> Int64 {
        var count: Int64 = 0
        for range in ranges {
            count += try await source.perform { (client) throws(EtcdError) in
                try await client.count(range, isSerializable: true, timeout: source.timeout)
            }
        }
        return count
    }
}
