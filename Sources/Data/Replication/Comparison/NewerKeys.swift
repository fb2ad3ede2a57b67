public import Archive
public import Etcd
import Threads

/// The keys that a destination has written since it stopped following, and that its source lacks.
///
/// The source may have writes of its own since then, which do not count.
public struct NewerKeys: Sendable, Hashable {
    /// How many keys only the destination has.
    public private(set) var created: Int64 = 0
    /// How many keys the destination has changed to a value that the source lacks.
    public private(set) var changed: Int64 = 0
    /// How many keys the destination has deleted, while the source still has them.
    public private(set) var deleted: Int64 = 0

    /// Compares the selected keys of both clusters, in constant memory.
    ///
    /// - Parameters:
    ///   - destination: the cluster with the newer writes.
    ///   - common: the revision of the destination when it stopped following.
    ///   - revision: the revision at which the destination is read.
    ///   - source: the cluster that it followed.
    ///   - copied: the last revision of the source that the destination has.
    ///   - selection: the compared keys and their names at the destination.
    ///   - care: what may be asked of the source.
    /// - Throws: `ReplicationError`.
    public init(
        of destination: EtcdEndpoints, after common: Int64, upTo revision: Int64, source: EtcdEndpoints,
        copiedUpTo copied: Int64, selection: KeySelection, care: MemberCare
    ) async throws {
        var options: KeyspaceComparison.Options = KeyspaceComparison.Options()
        options.care = care
        let walk: ComparisonWalk =
            KeyspaceComparison(
                source: source, destination: destination, name: nil, selection: selection, options: options
            ).walk
        let pin: ComparisonWalk.Pin = try await walk.pin(nil, revision)
        try await walk.walk(pin, report: { _ in }, differences: { 0 }) { _, pair in
            switch (pair.source, pair.target) {
            case (nil, let target?) where target.modRevision > common: created += 1
            case (let old?, let target?) where target.modRevision > common && !old.value.isSame(as: target.value):
                changed += 1
            case (let old?, nil) where old.modRevision <= copied: deleted += 1
            default: break
            }
        }
    }

    /// Reads only the destination, because its source is a v2 store; deletions are not found.
    ///
    /// Without prefixes it reads all keys.
    ///
    /// - Throws: `ReplicationError`.
    public init(of destination: EtcdEndpoints, after common: Int64, upTo revision: Int64, prefixes: [String])
        async throws
    {
        let ranges: [KeyRange] =
            prefixes.isEmpty ? KeySelection.everything.parts.map(\.target) : prefixes.map { .prefix([UInt8]($0.utf8)) }
        for range in ranges {
            try await KeyspacePages.withPages(
                of: destination, CopyDestination.subject, range, at: revision, CopyReplication.defaultReading
            ) { pages in
                while let page = try await pages.next() {
                    page.withKeyValues { keys in
                        for key in keys where key.modRevision > common {
                            if key.createRevision > common { created += 1 } else { changed += 1 }
                        }
                    }
                }
            }
        }
    }
}
