import Archive
import Etcd

/// Where the selected keys of a source are, so that no request for a page has a far end.
///
/// etcd takes no writes while it counts the keys of a requested range, also those beyond the limit. A source with too
/// many keys for that shows them in a snapshot. The destination has the same keys, under their new names.
struct KeyspaceMap: Sendable {
    /// The average number of keys between two cuts.
    private static let distance: Int = 1000

    private let distribution: KeyDistribution

    /// - Throws: `ReplicationError`; `CancellationError`.
    init(of source: ReadOnlySource, _ selection: KeySelection) async throws {
        let care: MemberCare = source.care
        let large: EtcdClient? = try await source.perform { (client) throws(EtcdError) in
            try await care.allowsFarRange(at: client) ? nil : client
        }
        guard let large else {
            distribution = KeyDistribution()
            return
        }
        do {
            let snapshot: MemberCare.Snapshot = try await care.outline(of: large, "to find its keys")
            distribution = try await snapshot.read { outline in
                try KeyDistribution(of: outline, in: selection.parts.map(\.source), distance: Self.distance)
            }
        } catch let error as SnapshotFailure {
            throw ReplicationError(error)
        }
    }

    /// The number of keys in a part of the source; without cuts, the first page has counted them.
    func count(_ part: KeySelection.Part, firstPage: Int64) -> Int64 { distribution.counts[part.source] ?? firstPage }

    /// How a part is read at the source.
    func source(_ options: KeyspaceReader.Options) -> KeyspaceReader.Options {
        var options: KeyspaceReader.Options = options
        options.cuts = distribution.cuts
        return options
    }

    /// How a part is read at the destination.
    func target(_ options: KeyspaceReader.Options, _ part: KeySelection.Part) -> KeyspaceReader.Options {
        var options: KeyspaceReader.Options = options
        options.cuts = distribution.cuts.filter(part.source.contains).map { cut in
            part.item.target + cut.dropFirst(part.item.prefix.count)
        }
        return options
    }
}
