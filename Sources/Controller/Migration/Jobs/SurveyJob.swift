import ControllerRuntime
import Etcd
import Members
import Model
import Observers
import Plans
import Replication

/// Reports what the risks of a cut-over depend on (``MigrationRisks``), until it is cancelled; it only reads.
struct SurveyJob: MigrationJob {
    let work: MigrationWork

    private static let dataInterval: Duration = .seconds(15)

    func run() async throws -> MigrationResult {
        let source: MigrationEnd = try await work.source()
        defer { work.board.survey(migration) { $0 = SourceSurvey() } }
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            group.addTask { try await watchLeases(of: source) }
            if migration.spec.reverses == nil { group.addTask { try await watchData(of: source) } }
            // Both end only with an error.
            try await group.next()
        }
        return .ended
    }

    // MARK: Leases

    private func watchLeases(of source: MigrationEnd) async throws {
        let leases: ClusterLeases = ClusterLeases(source.endpoints)
        var watch: LeaseWatch = LeaseWatch()
        var nextList: ContinuousClock.Instant = clock.instant
        // The leases of a part are known once it is copied.
        while !migration.spec.selection.isEmpty, work.progress?.isFollowing != true { try await pause() }
        while true {
            let isListed: Bool = clock.instant >= nextList
            if isListed {
                watch.takeList(try await moving(among: try await leases.list().ids), at: clock.now)
                nextList = clock.instant + watch.listInterval
                watch.noteGateway(renewing: try await renewedThroughGateways())
            }
            let asked: Timestamp = clock.now
            let ids: [Int64] = watch.dueLooks(at: asked)
            let known: Int64 = watch.renewed(at: asked) ?? 0
            let readings: [Int64: LeaseReading] = try await leases.read(ids).mapValues(LeaseReading.init)
            watch.takeLooks(at: ids, readings, during: asked...max(asked, clock.now))
            // A gateway has seen each renewal that a look shows.
            if watch.renewed(at: clock.now) ?? 0 > known {
                watch.noteGateway(renewing: try await renewedThroughGateways())
            }
            let renewed: Int64? = watch.renewed(at: clock.now)
            work.board.survey(migration) { $0.renewedLeases = renewed }
            try await pause()
        }
    }

    /// The leases that the migration moves, without those that the controller renews after an earlier move.
    private func moving(among ids: Set<Int64>) async throws -> Set<Int64> {
        let ofClients: Set<Int64> = ids.subtracting(work.board.carriedLeases(at: migration.spec.sourceRef.name))
        guard !migration.spec.selection.isEmpty, !ofClients.isEmpty else { return ofClients }
        let copy: ClusterLeases = ClusterLeases(try await work.destination().endpoints, copy: CopyState(work.copyName))
        return ofClients.intersection(try await copy.list().copied)
    }

    private func renewedThroughGateways() async throws -> [Int64] {
        let gateways: [EtcdGateway] = try await work.gateways.moving(with: migration)
        return await work.gateways.instances.send(GatewayOrder(.leases), to: gateways)
            .flatMap { $0.report?.renewedLeases ?? [] }.compactMap { LeaseID(text: $0)?.signed }
    }

    private func pause() async throws { try await clock.sleep(for: .milliseconds(250)) }

    // MARK: Data

    private func watchData(of source: MigrationEnd) async throws {
        while true {
            if migration.spec.movesGateways {
                let nodes: [String]? = await v2Nodes(of: source)
                let hasOwnUsers: Bool = try await hasOwnUsers(source)
                let lacksRoom: Bool = !work.spools.hasRoom
                work.board.survey(migration) { survey in
                    survey.v2Nodes = nodes
                    survey.hasOwnUsers = hasOwnUsers
                    survey.lacksRoom = lacksRoom
                }
            }
            try await clock.sleep(for: Self.dataInterval)
        }
    }

    /// Where the v2 store has keys that clients can reach; nil if no member says.
    private func v2Nodes(of source: MigrationEnd) async -> [String]? {
        guard source.samples.contains(where: { EtcdVersion($0.version).map { $0 < EtcdVersion(3, 6, 0) } ?? true })
        else { return [] }
        var isAnswered: Bool = false
        for member in source.members {
            let found: Evidence<V2StoreContent> = await V2StoreSearch().content(
                at: member.client.endpoint, timeout: .seconds(5), on: work.ends.engine)
            switch found.answer {
            case .keys(let path): return await isInDatabase(source) ? [] : [path]
            case .protected: return ["/"]
            case .noKeys: isAnswered = true
            // Some client ports serve only gRPC.
            case nil: isAnswered = isAnswered || found.failure?.failureClass == .other
            }
        }
        return isAnswered ? [] : nil
    }

    /// With this flag, the keys of the API v2 are in the database, and move with it.
    private func isInDatabase(_ source: MigrationEnd) async -> Bool {
        await !(source.flags().args["experimental-enable-v2v3"] ?? "").isEmpty
    }

    private func hasOwnUsers(_ source: MigrationEnd) async throws -> Bool {
        guard migration.spec.method == .copy, try await SourceFreeze.hasAuthentication(source.endpoints) else {
            return false
        }
        return try await !SourceFreeze.hasAuthentication(try await work.destination().endpoints)
    }
}

extension LeaseReading {
    init(_ status: LeaseStatus) {
        self.init(granted: status.granted, remaining: status.remaining, term: status.header.raftTerm)
    }
}
