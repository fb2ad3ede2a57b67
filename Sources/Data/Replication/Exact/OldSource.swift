public import Archive
public import Etcd
import Model
import Transport

/// The source of a completed migration, which is to follow the destination, or has followed it.
public struct OldSource: Sendable {
    private let endpoints: EtcdEndpoints

    public init(_ endpoints: EtcdEndpoints) { self.endpoints = endpoints }

    /// Renews all leases once; their clients do that at the destination now.
    ///
    /// - Throws: `ReplicationError`.
    public func renewLeases() async throws {
        do throws(EtcdError) {
            try await endpoints.perform { (client) throws(EtcdError) in
                _ = try await client.leaseKeepAliveOnce(
                    each: try await client.leases(), silence: .seconds(3))
            }
        } catch {
            throw ReplicationError(error, ClusterHead.name(endpoints))
        }
    }

    /// The number of leases that have expired under the freeze; etcd deletes their keys as soon as that is lifted.
    ///
    /// - Throws: `ReplicationError`.
    public func expiredLeases() async throws -> Int {
        try await LeaseSurvey.readAll(in: endpoints).values.count { !$0.exists && !$0.keys.isEmpty }
    }

    /// Moves the leadership, because a new leader gives each lease its whole time, also one that has expired.
    ///
    /// - Returns: false if no other member serves.
    /// - Throws: `ReplicationError`.
    public func reviveLeases() async throws -> Bool {
        do throws(EtcdError) {
            var members: [(client: EtcdClient, status: EtcdStatus)] = []
            for client in endpoints.clients { members.append((client, try await client.status())) }
            guard let leader = members.first(where: { $0.status.header.memberID == $0.status.leader }),
                let other = members.first(where: { $0.status.header.memberID != leader.status.leader })
            else { return members.count > 1 }
            try await leader.client.moveLeader(to: other.status.header.memberID)
            return true
        } catch {
            throw ReplicationError(error, ClusterHead.name(endpoints))
        }
    }

    /// How many writes of clients the freeze has rejected so far; members that do not show the number are left out.
    ///
    /// - Throws: `ReplicationError`.
    public func rejectedWrites() async throws -> [Int64] {
        var counts: [Int64] = []
        for member in endpoints.clients {
            do throws(EtcdError) {
                if let count = try await EtcdPages(member).writesRejectedAsCorrupt() { counts.append(count) }
            } catch {
                // With --listen-client-http-urls, this port speaks only gRPC.
                if error.code == .unavailable, (try? await member.status()) != nil { continue }
                throw ReplicationError(error, member.endpoint.url)
            }
        }
        return counts
    }

    /// The last revision up to `revision` that this cluster has in common with the one that it followed.
    ///
    /// Both are known to be equal up to `known`. Revisions that cannot be compared count as different.
    public func commonRevision(
        with followed: EtcdEndpoints, after known: Int64, upTo revision: Int64, care: MemberCare = MemberCare()
    ) async -> Int64 {
        guard known < revision else { return revision }
        guard let head = try? await ClusterHead.read(followed).revision else { return known }
        let tail: HistoryTail = HistoryTail([(endpoints.preferred, care), (followed.preferred, care)], after: known)
        let end: Int64 = min(head, revision)
        guard (try? await tail.running { try await tail.catchUp(with: end, patience: .seconds(60)) }) != nil else {
            return known
        }
        return max(known, min(end, tail.firstDifferentRevision.map { $0 - 1 } ?? end))
    }
}
