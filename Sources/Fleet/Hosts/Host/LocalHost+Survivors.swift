public import Archive
internal import Etcd
public import Model
internal import Transport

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
        var database = SurvivingDatabase(
            of: member.member, at: LogReplay.database(in: copy(of: member)), logFiles: [], etcdVersion: "")
        database.revision = last
        var counts: [Int64] = []
        for revision in revisions { counts.append(Int64(try await database.keysChanged(after: revision))) }
        return counts
    }

    /// Makes the staged snapshot of a cluster from the data of a stopped member.
    public func extract(_ member: MemberIdentity, in entry: String?, version: String) async throws -> SnapshotFigures {
        let (database, _) = try await replay(member, in: entry, version: version)
        let figures = try await database.makeSnapshot(at: snapshot(of: member.clusterUID))
        try await WorkDirectory(copy(of: member)).remove()
        return figures
    }

    private func copy(of member: MemberIdentity) -> String {
        "\(staging(of: member.clusterUID))/replay-\(member.member)"
    }

    /// Applies the log to a copy of the data; if the log cannot be used, it is nil and the copy has only the database.
    private func replay(
        _ member: MemberIdentity, in entry: String?, version: String
    ) async throws -> (database: SurvivingDatabase, log: WriteAheadLog?) {
        let source = try data(of: member, in: entry)
        guard source.lastWrite != nil else { throw NodeError.dataLost(directory: source.path, member: member) }
        let binary = try await binaries.find(version)
        try WorkDirectory(staging(of: member.clusterUID)).make()
        let ports = try allocatePorts(2)
        defer { releasePorts(ports) }
        // The copy has neither TLS nor a quorum, so no other machine may reach it.
        let place = address.hasPrefix("127.") ? address : "127.0.0.1"
        let urls = ports.map { "http://\(place):\($0)" }
        let replay = LogReplay(
            identity: member, source: source, copy: copy(of: member), binary: binary,
            addresses: MemberAddresses(client: urls[0], peer: urls[1]))
        do {
            try await replay.makeCopy()
            var database = SurvivingDatabase(
                of: member.member, at: replay.database, logFiles: replay.logFiles, etcdVersion: binary.version)
            do {
                let cluster = String(member.cluster.split(separator: "/").last ?? "")
                let log = try await database.commitLog(isLearner: ClusterLearners.isName(member.member, of: cluster))
                let endpoint = try Endpoint(url: urls[0])
                database.revision = try await replay.run { await self.revision(at: endpoint) }
                return (database, log)
            } catch  where Self.mayBeCausedByLog(error) {
                // etcd may have changed the copy. The caller verifies the database.
                try await replay.makeCopy()
                return (database, nil)
            }
        } catch {
            try? await LogReplay.remove(replay.copy)  // `removeStaged` removes it at the latest.
            throw error
        }
    }

    private static func mayBeCausedByLog(_ error: any Error) -> Bool {
        guard case NodeError.replayFailed(_, let reason, _) = error else {
            return (error as? ArchiveError)?.code == .damaged
        }
        // etcd also reports a damaged database if the raft snapshot beside it is missing.
        return [.logCorrupt, .databaseCorrupt, .panicked, .unexplained, .removedFromCluster].contains(reason)
    }

    /// The home of a member, or the one that was moved to quarantine under the name `entry`.
    private func data(of member: MemberIdentity, in entry: String?) throws -> MemberDirectory {
        guard let entry else { return try home(of: member) }
        guard let found = try quarantine.entries().first(where: { $0.name == entry }) else {
            throw NodeError.notInQuarantine(entry: entry, quarantine: quarantine.path)
        }
        return try MemberDirectory(found.path)
    }

    /// The revision of an etcd that answers a linearizable read, because it has applied its log; nil before.
    private func revision(at endpoint: Endpoint) async -> Int64? {
        let client = EtcdClient(engine: engine, endpoint: endpoint, timeout: .seconds(5))
        do throws(EtcdError) {
            return try await client.range(RangeRequest(.key([0]), content: .countOnly)).header.revision
        } catch {
            // etcd confirms a read before it checks permissions. The revision is then the last one in the database.
            return [.permissionDenied, .unauthenticated, .authPrecondition].contains(error.code) ? 0 : nil
        }
    }
}
