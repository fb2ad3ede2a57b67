public import Archive
internal import Etcd
public import Model

/// What is left of a cluster without quorum is read from copies, which are kept like a staged snapshot.
extension LocalHost {
    /// Applies the log of a stopped member to a copy of its data, and reads the result.
    public func survey(_ member: MemberIdentity, in entry: String?, version: String) async throws -> SurvivingData {
        let (database, log) = try await replay(member, in: entry, version: version)
        let summary = try await database.summary()
        var data = SurvivingData(
            term: log?.term ?? 0, index: log?.index ?? 0, revision: summary.revision,
            compactRevision: summary.compactRevision, keys: Int64(summary.liveKeys), hashKV: Int64(summary.hash.hash))
        data.isLogDamaged = log == nil
        return data
    }

    /// How many keys of surveyed data were changed after each of several revisions.
    public func changedKeys(
        of member: MemberIdentity, after revisions: [Int64], through last: Int64
    ) async throws -> [Int64] {
        let database: SurvivingDatabase = SurvivingDatabase(
            of: member.member, at: copy(of: member).database, etcdVersion: "")
        var counts: [Int64] = []
        for revision in revisions {
            counts.append(Int64(try await database.keysChanged(after: revision, through: last)))
        }
        return counts
    }

    /// Makes the staged snapshot of a cluster from the data of a stopped member.
    public func extract(_ member: MemberIdentity, in entry: String?, version: String) async throws -> SnapshotFigures {
        let (database, _) = try await replay(member, in: entry, version: version)
        let figures = try await database.makeSnapshot(at: snapshot(of: member.clusterUID))
        verified.note(snapshot(of: member.clusterUID), isBackup: false)
        try await SurvivorCopy.remove(copy(of: member).path)
        return figures
    }

    /// The copy that a survey leaves until `removeStaged`.
    func copy(of member: MemberIdentity) -> SurvivorCopy {
        SurvivorCopy(identity: member, path: "\(staging(of: member.clusterUID))/replay-\(member.member)")
    }

    /// Applies the log to a copy of the data.
    ///
    /// - Returns: The database, and the tail that it has got; nil if the log is damaged, so that it has got a part at most.
    private func replay(
        _ member: MemberIdentity, in entry: String?, version: String
    ) async throws -> (database: SurvivingDatabase, log: LogTail?) {
        let source = try data(of: member, in: entry)
        guard source.lastWrite != nil else { throw NodeError.dataLost(directory: source.path, member: member) }
        let binary = try await binaries.find(version)
        try WorkDirectory(staging(of: member.clusterUID)).make()
        let copy: SurvivorCopy = self.copy(of: member)
        let database: SurvivingDatabase = SurvivingDatabase(
            of: member.member, at: copy.database, etcdVersion: binary.version)
        do {
            try await copy.make(of: source)
            // Survivors with a damaged log are ranked by their revision, which must therefore count only committed writes.
            let tail: LogTail = try await copy.tail(of: source.logFiles).reliable
            do {
                if tail.changes > 0 { try await apply(tail, to: copy, with: binary) }
                return (database, tail.isDamaged ? nil : tail)
            } catch NodeError.replayFailed(_, let reason, _) where Self.causesInLog.contains(reason) {
                // etcd may have changed the copy. The caller verifies the database.
                try await copy.make(of: source)
                return (database, nil)
            }
        } catch {
            try? await SurvivorCopy.remove(copy.path)  // `removeStaged` removes it at the latest.
            throw error
        }
    }

    private func apply(_ tail: LogTail, to copy: SurvivorCopy, with binary: EtcdBinary) async throws {
        let ports = try allocatePorts(2)
        defer { releasePorts(ports) }
        // The copy has no TLS, so no other machine may reach it.
        let place = address.hasPrefix("127.") ? address : "127.0.0.1"
        let urls = ports.map { "http://\(place):\($0)" }
        try await copy.apply(tail, with: binary, at: MemberAddresses(client: urls[0], peer: urls[1]))
    }

    /// The ends of etcd that a request of the log may have caused.
    private static let causesInLog: [ExitReason] = [.logCorrupt, .databaseCorrupt, .panicked, .unexplained]

    /// The home of a member, or the one that was moved to quarantine under the name `entry`.
    private func data(of member: MemberIdentity, in entry: String?) throws -> MemberDirectory {
        guard let entry else { return try home(of: member) }
        guard let found = try quarantine.entries().first(where: { $0.name == entry }) else {
            throw NodeError.notInQuarantine(entry: entry, quarantine: quarantine.path)
        }
        return try MemberDirectory(found.path)
    }
}
