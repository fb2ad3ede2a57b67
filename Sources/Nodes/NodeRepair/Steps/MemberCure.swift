package import Diagnosis
import Etcd
import Model
package import NodeReading

/// Removes a cause, and keeps the member with its data.
package struct MemberCure {
    private let facts: NodeFacts
    private let starter: MemberStarter
    private let survey: NodeSurvey

    package init(facts: NodeFacts, starter: MemberStarter, survey: NodeSurvey) {
        self.facts = facts
        self.starter = starter
        self.survey = survey
    }

    package func perform(_ cure: NodeCure) async throws {
        switch cure {
        case .setFlags(let flags, let restarts):
            try await restarts ? restart(with: flags) : starter.set(flags)
        case .raiseQuota(let quota):
            try await restart(with: ["quota-backend-bytes": String(quota.bytes)])
            try await changes().make("end the alarm NOSPACE") { client, _ in
                for alarm in try await client.alarms() where alarm.kind == .noSpace {
                    _ = try await client.deactivateAlarm(alarm)
                }
            }
        case .updatePeerURLs(let id, let urls):
            try await changes().make("change the peer URL") { client, _ in
                _ = try await client.memberUpdate(id, peerURLs: urls)
            }
        case .remove(let members):
            for member in members { try await changes().remove(member) }
        }
    }

    /// The flags are written first, so that no start after an interruption has the former ones.
    private func restart(with flags: [String: String]) async throws {
        try await starter.set(flags)
        try await starter.stop()
        try await starter.start()
        // Without a quorum, the next diagnosis says what is missing.
        guard facts.ownSighting?.serves == true else { return }
        try await starter.wait(for: "the member serves") { await survey.serves() }
    }

    private func changes() throws(NodeFailure) -> ClusterChanges {
        guard let group = facts.ownGroup else { throw NodeFailure("no majority serves; run the command again") }
        return ClusterChanges(
            group: group, urls: group.urls, own: facts.own, survey: survey.peers, deadline: starter.deadline)
    }
}
