package import Etcd
import Crypto
import Model
import System
import Threads
import Transport

/// Finds out whether the data of a live cluster continues what a storage has.
package struct DataProof: Sendable {
    enum Answer: Equatable {
        /// The cluster had the stored state of this revision.
        case continues(through: Int64)
        case differs(String)
        /// The key of the stored data is not available.
        case locked(String)
        case unproven(String)
    }

    let storage: any BackupStorage
    let trust: StorageTrust
    private let scratch: String
    private let addresses: Set<String>
    private let members: @Sendable () async throws -> EtcdEndpoints

    /// Prepares the comparisons; `members` is called only when one is made.
    ///
    /// The client URLs in `addresses` decide only where the data fits, but would fit another cluster as well.
    package init(
        in storage: any BackupStorage, trust: StorageTrust, scratch: String, addresses: [String],
        members: @escaping @Sendable () async throws -> EtcdEndpoints
    ) {
        self.storage = storage
        self.trust = trust
        self.scratch = scratch
        self.addresses = Self.places(addresses)
        self.members = members
    }

    /// Compares a backup, or with `isLatest` the latest state of its incarnation if that can be restored.
    ///
    /// - Throws: the errors of the members, and of a storage that does not answer.
    func compare(_ backup: BackupManifest, isLatest: Bool) async throws -> Answer {
        let live: EtcdEndpoints = try await members()
        // The download is not needed for that.
        if let answer = try await shortfall(of: live, below: backup.content.revision) { return answer }
        let evidence: KeyEvidence
        do {
            evidence = try await read(backup, isLatest: isLatest)
        } catch let error as ArchiveError where error.gapCause == .keyMissing {
            return .locked("its backups have a key that this record lacks (\(error.detail))")
        } catch let error as ArchiveError where error.gapCause != .unreadable {
            return .unproven("its backups cannot be read (\(error.detail))")
        }
        if let answer = try await shortfall(of: live, below: evidence.revision) { return answer }
        let state: String = "the stored state of revision \(evidence.revision)"
        let former: [String] = [backup.member.endpoint] + (backup.members ?? []).flatMap(\.clientURLs)
        switch try await verdict(evidence, at: live) {
        case .proven: return .continues(through: evidence.revision)
        case .likely where !addresses.isDisjoint(with: Self.places(former)):
            return .continues(through: evidence.revision)
        case .likely:
            return .unproven("\(state) came from other addresses, and too little of it is left to compare")
        case .unknown: return .unproven("etcd has compacted \(state), and has none of its keys any more")
        case .differs: return .differs("\(state) has other keys or values than this cluster had")
        }
    }

    /// How a segment contradicts the history of the cluster; nil if it does not, or if that history is compacted.
    func contradiction(in segment: LogSegment) async throws -> String? {
        let live: EtcdEndpoints = try await members()
        if case .differs(let reason) = try await shortfall(of: live, below: segment.name.through) { return reason }
        guard let write = segment.entries.map(\.change.events.writes).last(where: { !$0.isEmpty })?.last?.keyValue
        else {
            return nil
        }
        do {
            let found: KeyValue? = try await live.perform { (client) throws(EtcdError) in
                try await client.get(write.key, revision: write.modRevision)
            }
            return found == write ? nil : "segment \(segment.name) has other changes than this cluster had"
        } catch {
            guard error.code == .compacted else { throw error }
            return nil
        }
    }

    private func shortfall(of live: EtcdEndpoints, below revision: Int64) async throws -> Answer? {
        let present: Int64 = try await live.perform { (client) throws(EtcdError) in try await client.latestRevision() }
        guard present < revision else { return nil }
        return .differs("revision \(revision) is stored, but this cluster has only reached revision \(present)")
    }

    private func read(_ backup: BackupManifest, isLatest: Bool) async throws -> KeyEvidence {
        let cluster: ClusterIncarnation = backup.id.cluster
        let states: StoredStates = StoredStates(
            StateReader(of: cluster.name, namespace: cluster.namespace, in: storage, trust: trust))
        do {
            return try await read(
                states.feed(at: PastPoint(backup: isLatest ? nil : backup.name, incarnation: cluster.incarnation)))
        } catch let error as ArchiveError where isLatest && (error.segment != nil || error.code == .incomplete) {
            // A damaged log must not keep a cluster from its folder.
            guard error.code != .storageUnavailable else { throw error }
            return try await read(backup, isLatest: false)
        }
    }

    private func read(_ feed: @escaping StatePart.Feed) async throws -> KeyEvidence {
        try FileTree.makeDirectories(scratch)
        // The next start removes a file with this name that a killed process has left.
        let path: String = "\(scratch)/\(StagingFile.prefix)proof-\(Hex.encode(RandomBytes.make(count: 8)))"
        let state: StateFile = try await StateFile.write(feed, to: path, isSnapshot: false)
        defer { LinkGuard.unlink(path) }
        return try await BlockingTask.run {
            var evidence: KeyEvidence = KeyEvidence(revision: state.summary.revision)
            try DatabaseFile(path: path).forEachRecord { (record) throws(DatabaseError) in
                evidence.addStored(record.content, isDeletion: record.isTombstone)
            }
            return evidence
        }
    }

    /// Reads the cluster at the stored revision, or at the present one if that is compacted.
    private func verdict(_ stored: KeyEvidence, at live: EtcdEndpoints) async throws -> KeyEvidence.Verdict {
        func read(at revision: Int64?) async throws -> KeyEvidence.Verdict {
            var evidence: KeyEvidence = stored
            var options: KeyspaceReader.Options = KeyspaceReader.Options()
            options.pagesInFlight = 2
            options.cuts = stored.cuts.sorted { $0.lexicographicallyPrecedes($1) }
            try await KeyspaceReader(live, .all, revision: revision, options: options).forEachKeyValue {
                evidence.addLive($0)
            }
            return evidence.verdict(isExact: revision != nil)
        }
        do {
            return try await read(at: stored.revision)
        } catch let error as EtcdError where error.code == .compacted {
            return try await read(at: nil)
        }
    }

    /// Hosts and ports, which stay when a cluster gets TLS.
    private static func places(_ urls: [String]) -> Set<String> {
        Set(urls.compactMap { try? Endpoint(url: $0) }.map { "\($0.host) \($0.port)" })
    }
}
