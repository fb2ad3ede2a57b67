import Etcd
import Model
import Observers
import Plans
import Transport

extension ClusterActuator {
    /// How often a member is restarted until it accepts both ways.
    private static let attempts = 6

    /// Makes the other members connect to the second URL of a member, at which it listens already.
    func changePeerURL(_ action: ClusterAction) async throws -> ChangeResult {
        let planned = try planned(action.member)
        let membership = try await membership()
        guard let member = membership.members.first(where: { $0.idText == action.memberID }) else {
            throw ChangeRefusal(reason: "MemberMissing", description: "\(action.member) is not in the member list")
        }
        guard !member.isLearner, !planned.otherPeerURL.isEmpty else {
            throw ChangeRefusal(reason: "NotReady", description: "\(action.member) cannot change its address yet")
        }
        if member.peerURLs != [planned.otherPeerURL] {
            try await membership.client.memberUpdate(member.id, peerURLs: [planned.otherPeerURL])
        }
        return ChangeResult(message: "the members reach \(action.member) at \(planned.otherPeerURL)")
    }

    /// Restarts a member again until it accepts connections with and without TLS.
    ///
    /// Only releases of etcd that sometimes reject one kind after a start are checked.
    func confirmBothWays(_ member: MemberStatus) async throws {
        guard member.settings?.needsSlowStart ?? false else { return }
        let target = try await services.access.target(for: cluster)
        let clients = try [member.endpoint, MemberStatus.otherScheme(of: member.endpoint)].map { url in
            let endpoint = try Endpoint(url: url, tls: url.hasPrefix("https://") ? target.tls : nil)
            return EtcdClient(engine: services.engine, endpoint: endpoint, credentials: target.credentials)
        }
        defer { for client in clients { client.close() } }
        for _ in 0..<Self.attempts {
            let deadline = ContinuousClock.now + .seconds(20)
            var answers = [false, false]
            // After the first answer, the other way gets a few attempts of its own.
            var rest = 4
            while answers.contains(false), rest > 0, ContinuousClock.now < deadline {
                for (index, client) in clients.enumerated() where !answers[index] {
                    answers[index] = await Self.answers(client)
                }
                if answers.contains(true) { rest -= 1 }
                try await Task.sleep(for: .milliseconds(200))
            }
            guard answers.contains(false) else { return }
            // A member that does not serve at all has another problem, which the plan handles.
            guard answers.contains(true) else { return }
            if let id = UInt64(member.id, radix: 16) {
                try QuorumGuard.checkStop(of: id, among: try await membership().voters)
            }
            try await services.local.restart(member, of: cluster)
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
