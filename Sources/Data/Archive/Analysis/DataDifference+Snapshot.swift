import Etcd
import Model
import Threads

extension DataDifference {
    /// How many bytes of names a record lists.
    private static let longest = 200_000

    /// Compares the data of two members key by key, at the newest revision that shows a difference of their data.
    ///
    /// - Parameters:
    ///   - member: The data of the member that may be wrong.
    ///   - reference: The data of another member.
    ///   - name: The name of the other member.
    ///   - isExtra: Whether only the first member has a key now; clients write between the two snapshots.
    /// - Returns: The keys that differ; values are never part of them.
    /// - Throws: `DatabaseError`, for example if the data of one member is damaged.
    static func read(
        _ member: ComparedMember, against reference: ComparedMember, of name: String,
        confirming isExtra: @escaping @Sendable ([UInt8]) async throws -> Bool = { _ in true }
    ) async throws -> DataDifference {
        try await BlockingTask.run {
            let (own, other) = (member.snapshot.database, reference.snapshot.database)
            var result = DataDifference()
            result.comparedWith = name
            result.revision = ComparedMember.comparableRevision(
                (try own.summary().revision, member.appliedIndexes),
                (try other.summary().revision, reference.appliedIndexes))
            let divergence = try own.divergence(from: other, at: result.revision, limit: .max)
            result.count = Int64(divergence.count)
            var (extra, others): ([KeyspaceDivergence.Key], [KeyspaceDivergence.Key]) = ([], [])
            for key in divergence.keys {
                if key.isValueEqual || key.otherRevision != nil || extra.count == mostKeys {
                    others.append(key)
                } else if try await isExtra(key.key) {
                    extra.append(key)
                } else {
                    result.count -= 1
                }
            }
            var length = 0
            // The keys that a replacement takes out of the cluster come first.
            for key in (extra + others).prefix(mostKeys).map({ DifferingKey($0) }) where length < longest {
                result.keys.append(key)
                length += key.key.utf8.count
            }
            return result
        }
    }
}

extension DifferingKey {
    fileprivate init(_ key: KeyspaceDivergence.Key) {
        self.init()
        self.key = EtcdKey(key.key).label
        (revision, otherRevision) = (key.revision, key.otherRevision)
        difference =
            if key.isValueEqual {
                .history
            } else if key.revision == nil {
                .missing
            } else {
                key.otherRevision == nil ? .extra : .changed
            }
    }
}
