import Crypto
import Etcd
package import Model
import Threads

/// Takes out of a cluster's history what doubted members have sent since they last agreed with a majority.
///
/// It only sets marks, which every reader of the storage sees without a controller. No byte is changed or deleted.
package struct Withdrawal: Sendable {
    private let members: [DoubtedMember]
    private let storage: any BackupStorage
    private let log: ChangeLog

    package init(
        from members: [DoubtedMember], of cluster: ClusterIncarnation, in storage: any BackupStorage,
        keys: BackupKeyring?
    ) {
        (self.members, self.storage, log) = (members, storage, ChangeLog(of: cluster, in: storage, keys: keys))
    }

    /// Marks the backups and the segments; it can be repeated at any time.
    ///
    /// - Returns: The highest revision of a backup that remains; nil without one.
    /// - Throws: `ArchiveError`.
    @discardableResult
    package func run() async throws -> Int64? {
        // A mark does no harm to an object that no reader uses.
        let trust: StorageTrust = StorageTrust(keys: log.keys, allowsUnencrypted: true)
        let listing: BackupListing = try await BackupArchive(storage: storage, trust: trust).backups(of: log.cluster)
        var remaining: [Int64] = []
        for backup in listing.backups {
            let revision: Int64 = backup.content.revision
            if let member = members.first(where: {
                $0.taints(snapshotOf: backup.member.id, revision: revision, finished: backup.finished)
            }) {
                try await Self.mark(
                    try backup.id.key(of: WithdrawalMarks.ofBackup), in: storage, "taken from \(member.reason)",
                    key: log.keys?.key(of: backup))
            } else {
                remaining.append(revision)
            }
        }
        let agreed: Int64 = members.map { $0.agreedRevision ?? 0 }.min() ?? .max
        let found: Int64 = members.map(\.foundRevision).max() ?? 0
        for (name, object) in listing.log(of: log.cluster).segments
        where name.through > agreed {
            if let member = try await sender(of: name, at: object.key) {
                let key: ObjectKey = try log.place().appending(LogListing.mark(of: object.key))
                try await Self.mark(key, in: storage, "taken from \(member.reason)", key: signingKey)
            } else if name.after > found {
                // The recorder has left the doubted members here.
                break
            }
        }
        if members.contains(where: \.isCleared) { try await reinstate(listing.log(of: log.cluster)) }
        return remaining.max()
    }

    /// The key for the marks of segments; after encryption was turned off, there may be no current one.
    private var signingKey: SealingKey? { (try? log.keys?.current()) ?? log.keys?.all.last }

    /// Removes the marks of the segments that only cleared members have sent.
    private func reinstate(_ listing: LogListing) async throws {
        let cleared: [String?] = members.filter(\.isCleared).map(\.id)
        for (name, object) in listing.withdrawn {
            do {
                let entries: [LogSegment.Entry] = try await log.read(name, at: object.key, selecting: .times).entries
                guard entries.allSatisfy({ cleared.contains($0.member?.text) }) else { continue }
                let mark: ObjectKey = try log.place().appending(LogListing.mark(of: object.key))
                let own: [ObjectKey] = listing.marks.map(\.object.key).filter { WithdrawalMarks.mark(of: $0) == mark }
                try await BlockingTask.run { try await storage.delete(all: own.sorted()) }
                // Manifests may list the mark.
                if let signingKey { try await Self.state(.reinstated, of: mark, in: storage, key: signingKey) }
            } catch let error as ArchiveError where !error.isRetryable {
                // Under a lock, the segment stays withdrawn.
            }
        }
    }

    /// The doubted member that has sent a part of a segment; nil if none has.
    private func sender(of name: LogSegmentName, at key: ObjectKey) async throws -> DoubtedMember? {
        do {
            let entries: [LogSegment.Entry] = try await log.read(name, at: key, selecting: .times).entries
            return members.first { member in
                entries.contains { member.taints(change: $0.change.revision, from: $0.member, at: $0.time) }
            }
        } catch let error as ArchiveError where !error.isRetryable {
            // A segment that cannot be read now may be readable at a restore, unless it is lost.
            return error.gapCause.isLoss
                ? nil : members.first { name.after < $0.foundRevision && $0.taints(change: name.through, from: nil) }
        }
    }

    /// Sets a mark; its proof comes first, so that no reader finds the mark without it.
    static func mark(_ mark: ObjectKey, in storage: any BackupStorage, _ reason: String, key: SealingKey?) async throws
    {
        if let key { try await state(.withdrawn, of: mark, in: storage, key: key) }
        try await store(reason, as: mark, in: storage)
    }

    /// Stores the proof of a statement about a mark.
    static func state(
        _ statement: WithdrawalMarks.Statement, of mark: ObjectKey, in storage: any BackupStorage, key: SealingKey
    ) async throws {
        try await store(statement.rawValue, as: WithdrawalMarks.proof(of: mark, is: statement, with: key), in: storage)
    }

    private static func store(_ line: String, as key: ObjectKey, in storage: any BackupStorage) async throws {
        try await BlockingTask.run {
            do {
                try await storage.store(Array("\(line)\n".utf8), as: key)
            } catch let error as ArchiveError where error.code == .exists {
                // Another job was faster.
            }
        }
    }
}
