import Etcd
import Model

/// Reads the users, roles and leases of each member, which the hash of the keys does not cover.
///
/// A member lists its leases from memory. Each request about users is a proposal, so they are sent only if users exist.
struct InventoryReader: Sendable {
    let finder: MemberFinder
    let probe: Probe
    let rule: HoldRule

    /// With more users and roles than this, their names and the auth revision stand for their rights.
    private static let mostDetails: Int = 64
    /// The time between two rounds.
    private static let pause: Duration = .milliseconds(100)
    private static let authRevision: MetricSeries = MetricSeries("etcd_debugging_auth_revision")
    private static let metrics: MetricsReader = MetricsReader(MetricSelection([authRevision]))

    /// Reads the voting members that served a linearizable read, again and again while a difference stays.
    ///
    /// - Parameter observation: The observation so far, with the members' Status answers and revisions.
    /// - Returns: The rounds; none if fewer than two members can be compared.
    func rounds(after observation: ConsistencyObservation) async -> [InventoryRound] {
        let reads = observation.brackets.last?.members ?? []
        var asked = Set(reads.indices.filter { reads[$0].answer != nil })
        // A member of etcd 3.4 ends when it applies the request AuthStatus.
        let knowsStatus = observation.members.allSatisfy { member in
            member.samples.last?.answer.flatMap { EtcdVersion($0.version) }.map { $0 >= EtcdVersion(3, 5, 0) } ?? false
        }
        var rounds: [InventoryRound] = []
        while asked.count > 1, rounds.count < InventoryRound.confirmations {
            if !rounds.isEmpty { try? await Task.sleep(for: Self.pause) }
            rounds.append(InventoryRound(await read(asked, knowsStatus: knowsStatus)))
            asked = rounds.differences.isEmpty ? [] : rounds.compared
        }
        return rounds
    }

    private func read(_ asked: Set<Int>, knowsStatus: Bool) async -> [Evidence<Set<InventoryItem>>] {
        await withTaskGroup(of: (Int, Evidence<Set<InventoryItem>>).self) { group in
            for index in asked {
                group.addTask {
                    let first = await read(index, knowsStatus: knowsStatus)
                    // An election or a changed password fails one request and not the next one.
                    guard let failure = first.failure, failure.failureClass != .timeout else { return (index, first) }
                    return (index, await read(index, knowsStatus: knowsStatus))
                }
            }
            var answers = [Evidence<Set<InventoryItem>>](repeating: .notAsked, count: probe.members.count)
            for await (index, answer) in group { answers[index] = answer }
            return answers
        }
    }

    private func read(_ index: Int, knowsStatus: Bool) async -> Evidence<Set<InventoryItem>> {
        await probe.one(index) { client, timeout in
            await .asking { () async throws(EtcdError) in
                // After this read, the member has applied everything that another one showed in the round before.
                _ = try await client.range(RangeRequest(.key("health"), content: .countOnly), timeout: timeout)
                var sparing: EtcdClient = client
                sparing.leaseLists?.rule = rule
                var items = Set(try await sparing.leases(timeout: timeout).map(InventoryItem.lease))
                let page = await finder.metrics(of: probe.members[index], probe.target, timeout: timeout).answer
                var revision = page.flatMap { Self.metrics.read($0)[Self.authRevision] }.flatMap(UInt64.init(exactly:))
                if revision == nil, knowsStatus {
                    revision = try await client.authStatus(timeout: timeout).authRevision
                }
                if let revision { items.insert(.authRevision(revision)) }
                // The first user or role makes it 2.
                return revision == 1 ? items : items.union(try await users(at: client, timeout: timeout))
            }
        }
    }

    private func users(at client: EtcdClient, timeout: Duration) async throws(EtcdError) -> [InventoryItem] {
        func limit() -> Duration { max(.milliseconds(1), min(timeout, probe.remaining)) }
        let users = try await client.users(timeout: limit())
        let roles = try await client.roles(timeout: limit())
        var items = users.map(InventoryItem.user) + roles.map(InventoryItem.role)
        guard items.count <= Self.mostDetails else { return items }
        for user in users {
            items += try await Self.unlessDeleted { () async throws(EtcdError) in
                try await client.userRoles(user, timeout: limit()).map { .grant(user: user, role: $0) }
            }
        }
        // The role root may do everything, which only some releases list as a permission.
        for role in roles where role != "root" {
            items += try await Self.unlessDeleted { () async throws(EtcdError) in
                try await client.rolePermissions(role, timeout: limit()).map { .permission(role: role, "\($0)") }
            }
        }
        return items
    }

    /// The rights of a user or a role; none if it was deleted since it was listed.
    private static func unlessDeleted(
        _ read: () async throws(EtcdError) -> [InventoryItem]
    ) async throws(EtcdError) -> [InventoryItem] {
        do {
            return try await read()
        } catch {
            guard error.code == .authPrecondition else { throw error }
            return []
        }
    }
}
