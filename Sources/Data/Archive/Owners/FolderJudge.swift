package import Model
import Threads

/// Decides whether a folder is that of a record: by the stamps of its backups, or else by their data.
///
/// A folder that has only the record's own backups needs no request.
package struct FolderJudge: Sendable {
    /// How long another record waits for the backup that follows a claim; after that, the first manifest decides.
    private static let claimPatience: Duration = .seconds(15)
    private static let keyHint: String =
        "; if the backups are of this cluster, import it with their --key-file and a new name for --encryption-secret"

    private let applicant: FolderApplicant
    private let proof: DataProof
    private let now: Timestamp
    private var storage: any BackupStorage { proof.storage }

    package init(_ applicant: FolderApplicant, proof: DataProof, at now: Timestamp) {
        self.applicant = applicant
        self.proof = proof
        self.now = now
    }

    /// Judges a folder, and marks it if another cluster has written to it.
    ///
    /// - Throws: `ArchiveError` or the errors of the members, if nothing can be said now.
    package func standing(in folder: FolderContents) async throws -> FolderStanding {
        if !folder.names.isEmpty, let stamp = applicant.stamp(in: folder) { return try await review(folder, as: stamp) }
        var refusal: FolderStanding?
        for later in try await successors(of: folder.cluster) {
            var standing: FolderStanding = try await admit(to: later.folder)
            if standing.isWriter {
                standing.state = .succeeded(later.accepted)
                return standing
            }
            refusal = refusal ?? standing
        }
        if !folder.names.isEmpty { return try await admit(to: folder) }
        if let refusal { return refusal }
        try await awaitFirstBackup(in: folder)
        return FolderStanding(state: .empty(isClaimed: folder.claimed != nil), stamp: applicant.stamp)
    }

    /// The standing after a segment of another writer was compared with the cluster.
    package func standing(_ former: FolderStanding, with segment: LogSegment, of cluster: ClusterIncarnation)
        async throws -> FolderStanding
    {
        guard let reason = try await proof.contradiction(in: segment) else { return former }
        var standing: FolderStanding = former
        standing.state = await share(cluster, because: reason)
        return standing
    }

    // MARK: A record that has not written here

    private func admit(to folder: FolderContents) async throws -> FolderStanding {
        var standing: FolderStanding = FolderStanding(state: .own, stamp: applicant.stamp, judged: folder.names)
        let other: String = "it belongs to another cluster with the same ID"
        let doubt: String = "it may belong to another cluster with the same ID"
        if let error = folder.undelivered.values.first { throw error }
        let usable: [BackupManifest] = folder.comparable.isEmpty ? folder.manifests : folder.comparable
        guard !folder.isShared, let newest = usable.max(by: { $0.isEarlier(than: $1) }) else {
            let reason: String =
                folder.isShared
                ? "two clusters have written to it" : "no manifest there fits the keys of this record\(Self.keyHint)"
            standing.state = .taken("\(doubt): \(reason)")
            return standing
        }
        switch try await proof.compare(newest, isLatest: true) {
        case .continues(let revision):
            standing.stamp = applicant.stamp.continuing(folder.manifests.reversed().map(\.stamp), through: revision)
        case .differs(let reason): standing.state = .taken("\(other): \(reason)")
        case .locked(let reason):
            standing.state = .taken("\(doubt): \(reason)\(Self.keyHint)")
        case .unproven(let reason): standing.state = .taken("\(doubt): \(reason)")
        }
        return standing
    }

    /// The folders that accepted losses have begun, the last one first.
    private func successors(of cluster: ClusterIncarnation) async throws -> [(
        folder: FolderContents, accepted: Timestamp
    )] {
        guard applicant.isNew else { return [] }
        let listing: BackupListing = try await BackupArchive(storage: storage, trust: proof.trust).backupsAlone(
            namespace: cluster.namespace, cluster: cluster.name)
        let start: String = cluster.incarnation + EtcdCluster.acceptedInfix
        return Set(listing.backups.map(\.id.cluster)).compactMap { later in
            guard later.incarnation.hasPrefix(start), let second = UInt32(later.incarnation.dropFirst(start.count))
            else { return nil }
            return (FolderContents(of: later, in: listing), Timestamp(secondsSinceEpoch: Int64(second)))
        }.sorted { $0.accepted > $1.accepted }
    }

    /// Fails while another record may be storing the first backup.
    private func awaitFirstBackup(in folder: FolderContents) async throws {
        guard let claimed = folder.claimed, now - claimed < Self.claimPatience, claimed - now < Self.claimPatience
        else { return }
        let claim: BackupClaim? = try await BlockingTask.run {
            try await BackupClaim.read(of: folder.cluster, in: storage)
        }
        if let claim, claim.record != applicant.stamp.writer { throw BackupClaim.contested(folder.cluster, storage) }
    }

    // MARK: A record that has written here

    private func review(_ folder: FolderContents, as stamp: WriterStamp) async throws -> FolderStanding {
        var standing: FolderStanding = FolderStanding(
            state: .own, stamp: stamp, judged: applicant.former?.judged.intersection(folder.names) ?? [])
        if let last = applicant.stamped(in: folder).last {
            standing.stampedAfter = max(last.content.revision, last.replaced?.log ?? 0)
        } else if !stamp.follows(nil), folder.manifests.contains(where: { $0.stamp == nil }) {
            // The record has used the folder with an earlier release.
            let end: Int64? = try await ChangeLog(of: folder.cluster, in: storage).index().end
            standing.stamp = stamp.continuing([nil], through: folder.manifests.map(\.reached).reduce(end ?? 0, max))
        }
        guard !folder.isShared else {
            standing.state = .shared(Self.sharing)
            return standing
        }
        for backup in applicant.suspects(in: folder, as: stamp, at: now) {
            await compare(backup, &standing)
            guard standing.state == .own else { return standing }
        }
        if let name = applicant.rejectedSuspect(in: folder, at: now) {
            standing.state = Self.otherKey(of: name)
        } else {
            standing.judged = folder.names.subtracting(folder.undelivered.keys)
        }
        return standing
    }

    private func compare(_ backup: BackupManifest, _ standing: inout FolderStanding) async {
        do {
            switch try await proof.compare(backup, isLatest: false) {
            case .continues(let revision): standing.stamp = standing.stamp.continuing([backup.stamp], through: revision)
            case .differs(let reason):
                standing.state = await share(backup.id.cluster, because: "backup \(backup.name): \(reason)")
            case .locked where now - backup.finished < FolderApplicant.recent:
                standing.state = Self.otherKey(of: backup.name)
            case .locked, .unproven: break
            }
        } catch {
            standing.state = .unchecked("the backup \(backup.name) of another record cannot be compared (\(error))")
        }
    }

    private static let sharing: String = "another cluster with the same ID has written to it too"

    /// Nothing contradicts the data, so the folder gets no mark.
    private static func otherKey(of backup: String) -> FolderStanding.State {
        .shared("another record has stored the backup \(backup) there, without the key of this one")
    }

    private func share(_ cluster: ClusterIncarnation, because reason: String) async -> FolderStanding.State {
        // Without the mark, the next listing finds the backups of the other cluster again.
        try? await BlockingTask.run { try await SharingMark.set(for: cluster, in: storage, because: reason) }
        return .shared(Self.sharing)
    }
}
