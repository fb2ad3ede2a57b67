import ControllerRuntime
import Etcd
import Model
import Observers
import Plans
import Transport

/// Checks a restarted member during a change of TLS.
struct BothWaysCheck {
    let cluster: EtcdCluster
    let reader: MembershipReader
    let engine: HTTPEngine

    /// How often a member is restarted until it accepts both ways.
    private static let attempts: Int = 6

    /// Restarts a member again until it accepts connections with and without TLS.
    ///
    /// Only releases of etcd that sometimes reject one kind after a start are checked.
    func confirm(_ member: MemberStatus, _ clock: any JobClock, restart: () async throws -> Void) async throws {
        guard member.settings?.needsSlowStart ?? false else { return }
        let target: ClusterTarget = try await reader.target(cluster)
        let clients: [EtcdClient] = try [member.endpoint, MemberStatus.otherScheme(of: member.endpoint)].map { url in
            let endpoint: Endpoint = try Endpoint(url: url, tls: url.hasPrefix("https://") ? target.tls : nil)
            return EtcdClient(engine: engine, endpoint: endpoint, credentials: target.credentials)
        }
        defer { for client in clients { client.close() } }
        for _ in 0..<Self.attempts {
            let deadline: ContinuousClock.Instant = clock.instant + .seconds(20)
            var answers: [Bool] = [false, false]
            // After the first answer, the other way gets a few attempts of its own.
            var rest: Int = 4
            while answers.contains(false), rest > 0, clock.instant < deadline {
                for (index, client) in clients.enumerated() where !answers[index] {
                    answers[index] = await Self.answers(client)
                }
                if answers.contains(true) { rest -= 1 }
                try await clock.sleep(for: .milliseconds(200))
            }
            guard answers.contains(false) else { return }
            // A member that does not serve at all has another problem, which the plan handles.
            guard answers.contains(true) else { return }
            // The only member has no others to ask, and the way that it rejects may be that of its endpoint.
            if cluster.status.members.count > 1, let id = member.knownID {
                try QuorumGuard.checkStop(of: id, among: try await reader.membership(of: cluster).list.voters)
            }
            try await restart()
        }
        throw ChangeRefusal(
            reason: "OneWayOnly",
            description: "\(member.name) accepts only one kind of connection after \(Self.attempts) starts; etcd "
                + "\(member.settings?.version ?? "") has this error, which 3.4.25 and 3.5.8 correct")
    }

    private static func answers(_ client: EtcdClient) async -> Bool {
        do throws(EtcdError) {
            _ = try await client.status(timeout: .seconds(1))
            return true
        } catch {
            // A member that asks for a user has answered.
            return [.unauthenticated, .permissionDenied, .wrongPassword].contains(error.code)
        }
    }
}
