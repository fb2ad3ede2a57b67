import Etcd
public import Model
package import Observers
import Past
import Plans
package import Store
import Synchronization
import System

/// Reads keys of clusters for people, without disturbing the clients of the clusters.
///
/// Each cluster serves one request at a time. Followers are asked first, because a large range delays the writes of the
/// member that reads it.
public final class KeyBrowser: Sendable {
    /// The longest time for one answer.
    private static let deadline = Duration.seconds(5)
    /// The time after which a page ends early, so that other requests get their turn.
    private static let patience: Duration = .seconds(1)

    /// The reader of backups and change logs.
    public let past: PastKeys

    let landmarks: LandmarkBoard
    private let store: RecordStore
    private let finder: MemberFinder
    private let target: @Sendable (EtcdCluster) async throws -> ClusterTarget
    private let turns: Limiter = Limiter(waiting: 4)
    private let places = Mutex<[String: KeyPlaces]>([:])

    package init(
        store: RecordStore, finder: MemberFinder, archives: PastPlaces, scratch: String,
        landmarks: LandmarkBoard,
        target: @escaping @Sendable (EtcdCluster) async throws -> ClusterTarget
    ) {
        (self.store, self.finder, self.target, self.landmarks) = (store, finder, target, landmarks)
        var stored: PastPlaces = archives
        stored.revision = { cluster in
            // The past is readable without the cluster.
            guard let target = try? await target(cluster) else { return nil }
            let members = await finder.members(of: target, named: cluster.displayName, timeout: .seconds(1)).members
            return await Self.revision(of: cluster, members.filter { !$0.isLearner }.compactMap(\.client))
        }
        past = PastKeys(stored, scratch: scratch)
    }

    /// The latest revision of a cluster, from the first member of this cluster that answers.
    private static func revision(of cluster: EtcdCluster, _ clients: [EtcdClient]) async -> Int64? {
        let (request, id) = (RangeRequest(.key([0]), content: .countOnly), cluster.status.knownClusterID)
        return await withTaskGroup(of: Int64?.self) { group in
            for client in clients {
                group.addTask {
                    let header = try? await client.range(request, timeout: .seconds(2)).header
                    return header.flatMap { $0.clusterID == id ? $0.revision : nil }
                }
            }
            defer { group.cancelAll() }
            // A lower revision than was seen before belongs to data that was replaced.
            for await case let revision? in group where revision >= cluster.history?.highestRevision ?? 0 {
                return revision
            }
            return nil
        }
    }

    /// Reads a page of keys, from the cluster or from its past.
    public func page(_ query: KeyQuery) async throws(KeyReadingError) -> KeyPage {
        if let point = query.past { return try await past.page(query, at: point) }
        let walls: [[UInt8]] = try await reading(query, within: Self.deadline + LandmarkBoard.patience) {
            try await self.landmarks.walls(of: $0, $1)
        }
        guard query.delimiter != nil else { return try await livePage(query, walls: walls) }
        return try await KeyDirectories.page(query) { (part) throws(KeyReadingError) in
            try await self.livePage(part, walls: walls)
        }
    }

    private func livePage(_ query: KeyQuery, walls: [[UInt8]]) async throws(KeyReadingError) -> KeyPage {
        try await reading(query) { cluster, members in
            let name = "\(query.namespace)/\(query.cluster)"
            let known = self.places.withLock { $0[name] } ?? KeyPlaces()
            let fences: [[UInt8]] =
                if query.after != nil {
                    KeyPlaces.kubernetes
                } else if let end = known.ends[query.prefix] {
                    [end]
                } else {
                    try await self.fences(of: cluster, members, below: query.prefix, walls: walls)
                }
            let reader = KeyPageReader(members, fences: fences, walls: walls)
            let step: Int = await self.landmarks.size(of: cluster, members).step
            let end: ContinuousClock.Instant = .now + Self.patience
            var (answer, size): (KeyPage, Int) = (KeyPage(), 0)
            var position: KeyPageReader.Position? = query.after.map { known.position(after: $0) }
            var revision: Int64? = query.revision
            repeat {
                let page: KeyPageReader.Page = try await reader.page(
                    of: .prefix(query.prefix), from: position, limit: min(step, query.limit - answer.keys.count),
                    revision: revision)
                self.places.withLock { places in
                    // Places are only hints, so they can be forgotten at any time.
                    if places.count > 200 { places = [:] }
                    places[name, default: KeyPlaces()].note(page, firstBelow: position == nil ? query.prefix : nil)
                }
                let isWhole = Self.listsLeases(cluster.status.members) || page.keys.contains { $0.lease != 0 }
                let keys = isWhole ? page.keys : try await reader.keysWithLeases(of: page, step: max(step / 16, 8))
                answer.keys += keys.lazy.map(KeyEntry.init)
                size += keys.reduce(0) { $0 + $1.key.count }
                (answer.revision, answer.hasMore, revision, position) = (
                    page.revision, page.hasMore, page.revision, page.end
                )
            } while answer.hasMore && answer.keys.count < query.limit && size < KeyQuery.pageBytes && .now < end
            return answer
        }
    }

    /// Whether all members are known to send leases in a list of keys without values, as etcd does before 3.7.
    static func listsLeases(_ members: [MemberStatus]) -> Bool {
        !members.isEmpty
            && members.allSatisfy { member in EtcdVersion(member.version).map { ($0.major, $0.minor) < (3, 7) } ?? false
            }
    }

    /// Reads a key with its value, and with up to `limit` earlier versions.
    public func value(_ query: KeyQuery) async throws(KeyReadingError) -> StoredKey {
        if let point = query.past { return try await past.value(query, at: point) }
        guard query.readsLog, query.limit > 0 else { return try await liveValue(query) }
        let live: Result<StoredKey, KeyReadingError>
        do throws(KeyReadingError) {
            live = .success(try await liveValue(query))
        } catch {
            guard query.findsDeleted, [.notFound, .compacted, .unavailable].contains(error.reason) else { throw error }
            live = .failure(error)
        }
        return try await past.history(query, continuing: live)
    }

    private func liveValue(_ query: KeyQuery) async throws(KeyReadingError) -> StoredKey {
        try await reading(query) { _, members in
            // Only the latest revision needs the leader's confirmation.
            func read(at revision: Int64?) async throws(EtcdError) -> RangeResponse {
                let request = RangeRequest(.key(query.prefix), revision: revision ?? 0, isSerializable: revision != nil)
                return try await members.perform(rounds: 2) { (client) throws(EtcdError) in
                    try await client.range(request)
                }
            }
            var answer = StoredKey()
            let first: RangeResponse = try await read(at: query.revision)
            var (found, revision): (KeyValue?, Int64) = (first.keyValues.first, query.revision ?? first.header.revision)
            if found == nil, query.findsDeleted {
                let deletion = try await Self.deletion(of: query.prefix, before: revision, members)
                (answer.deleteRevision, revision) = (deletion, deletion - 1)
                found = try await read(at: revision).keyValues.first
            }
            guard let found else {
                throw KeyReadingError(
                    .notFound, "the key \(EtcdKey(query.prefix)) does not exist at revision \(revision)")
            }
            answer.entry = KeyEntry(found)
            answer.value = found.value
            answer.revision = revision
            if query.limit > 0 {
                (answer.history, answer.historyEnd) = try await Self.history(of: found, query.limit, members)
            }
            return answer
        }
    }

    /// The revision that deleted a key.
    ///
    /// - Throws: `KeyReadingError` with the revisions that were searched.
    private static func deletion(of key: [UInt8], before revision: Int64, _ members: EtcdEndpoints) async throws
        -> Int64
    {
        switch try await DeletedKeySearch(for: key, in: members).run(before: revision) {
        case .deleted(let deletion): return deletion
        case .absent(let since, let isComplete):
            let earlier =
                isComplete ? "earlier revisions were compacted" : "search earlier ones with --revision \(shell: since)"
            throw KeyReadingError(
                .notFound,
                "the key \(EtcdKey(key)) does not exist at revisions \(since) to \(revision)"
                    + (since > 1 ? "; \(earlier)" : ""))
        }
    }

    /// The versions of a key, newest first, and why they end before its creation.
    private static func history(
        of key: KeyValue, _ limit: Int, _ members: EtcdEndpoints
    ) async throws(EtcdError) -> ([KeyVersion], String) {
        var versions = [KeyVersion(version: key.version, modRevision: key.modRevision)]
        var last = key
        while last.version > 1 {
            guard versions.count <= limit else { return (versions, "only \(limit) earlier versions are listed") }
            let request = RangeRequest(
                .key(key.key), content: .keysOnly, revision: last.modRevision - 1, isSerializable: true)
            do throws(EtcdError) {
                let answer = try await members.perform(rounds: 2) { (client) throws(EtcdError) in
                    try await client.range(request)
                }
                guard let earlier = answer.keyValues.first else { break }
                versions.append(KeyVersion(version: earlier.version, modRevision: earlier.modRevision))
                last = earlier
            } catch {
                guard error.code == .compacted else { throw error }
                return (versions, "earlier versions were compacted")
            }
        }
        return (versions, "")
    }

    // MARK: Access

    private func reading<Answer: Sendable>(
        _ query: KeyQuery, within deadline: Duration = deadline,
        _ read: @escaping @Sendable (EtcdCluster, EtcdEndpoints) async throws -> Answer
    ) async throws(KeyReadingError) -> Answer {
        let name = "\(query.namespace)/\(query.cluster)"
        guard await turns.wait(name) else {
            throw KeyReadingError(.busy, "too many requests for keys of EtcdCluster \"\(query.cluster)\" are waiting")
        }
        defer { turns.release(name) }
        let silence: KeyReadingError = KeyReadingError(
            .unavailable,
            "EtcdCluster \"\(query.cluster)\" did not answer within \(deadline.components.seconds) s; "
                + "see \"lodestone describe ec \(shell: query.cluster)\"")
        do {
            return try await withTimeLimit(deadline, late: { silence }) {
                let cluster = try await self.cluster(query)
                return try await read(cluster, try await self.members(of: cluster, named: name))
            }
        } catch {
            throw KeyReadingError(error, query)
        }
    }

    func cluster(_ query: KeyQuery) async throws -> EtcdCluster {
        guard let cluster = try await store.find(EtcdCluster.self, named: query.cluster, in: query.namespace)
        else {
            throw KeyReadingError(.notFound, "\(EtcdCluster.kind.qualifiedPlural) \"\(query.cluster)\" not found")
        }
        return cluster
    }

    /// The voting members whose data is not in doubt, the leader last.
    func members(of cluster: EtcdCluster, named name: String) async throws -> EtcdEndpoints {
        let target = try await target(cluster)
        let membership = await finder.members(of: target, named: name, timeout: .seconds(1))
        let roles = Dictionary(cluster.status.members.map { ($0.name, $0) }) { first, _ in first }
        func rank(_ member: DialledMember) -> Int {
            guard let status = roles[member.name], status.phase == .running else { return 2 }
            return status.role == .leader ? 1 : 0
        }
        let clients = membership.members.filter { !$0.isLearner && !cluster.status.avoids($0.id) }.sorted {
            rank($0) < rank($1)
        }.compactMap(\.client)
        guard let first = clients.first else {
            throw KeyReadingError(
                .unavailable, "EtcdCluster \"\(cluster.metadata.name)\" has no member that can be reached")
        }
        return EtcdEndpoints(first, Array(clients.dropFirst()))
    }

    /// Keys that keep the ranges of a first page short: those of the last checkup, and Kubernetes' namespaces.
    ///
    /// Without any, the first range ends at the next wall, or is the whole prefix.
    private func fences(
        of cluster: EtcdCluster, _ members: EtcdEndpoints, below prefix: [UInt8], walls: [[UInt8]]
    ) async throws -> [[UInt8]] {
        let name = EtcdCluster.inspectionName(.checkup, of: cluster.metadata.name)
        let checkup = try await store.find(EtcdInspection.self, named: name, in: cluster.metadata.namespace)
        let reported = checkup?.status.keyspace.map { KeyPlaces.fences(from: $0, below: prefix) } ?? []
        guard prefix.starts(with: Array("/registry/".utf8)) else { return reported + KeyPlaces.kubernetes }
        let namespaces = Array("/registry/namespaces/".utf8)
        let found = try await KeyPageReader(members, walls: walls).page(of: .prefix(namespaces), limit: 1_000)
        return reported + KeyPlaces.kubernetes
            + found.keys.map { prefix + $0.key.dropFirst(namespaces.count) + [UInt8(ascii: "/")] }
    }
}

extension KeyReadingError {
    /// Describes an error for the person who reads keys.
    init(_ error: any Error, _ query: KeyQuery) {
        switch error {
        case let error as KeyReadingError: self = error
        case let error as EtcdError where error.code == .compacted:
            let first = error.compactRevision.map { "; the oldest available one is \($0)" } ?? ""
            self.init(
                .compacted,
                "revision \(query.revision.map { "\($0) " } ?? "")was compacted\(first); --at-revision reads backups and the change log"
            )
        case let error as EtcdError where error.code == .futureRevision:
            self.init(.invalid, "revision: EtcdCluster \"\(query.cluster)\" has not reached this revision yet")
        default: self.init(.unavailable, "EtcdCluster \"\(query.cluster)\": \(error)")
        }
    }
}
