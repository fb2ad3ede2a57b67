import Diagnosis
import Etcd
import Inspectors
import Model
import NodeReading

/// Brings the member of this node into a serving cluster: as a learner first, so that the others keep their majority.
///
/// Each step reads the list of members, so a repeated command needs no memory of an interrupted one.
struct MemberRejoin {
    /// The member of this node, with its former ID.
    let own: EtcdMember
    let group: ServingGroup
    let starter: MemberStarter
    let survey: PeerSurvey
    /// The members that must not lead while the new one gets its data.
    let outvoted: [String]

    private var others: [PeerSighting] { group.sightings.filter { !$0.member.matches(own) } }

    private var changes: ClusterChanges {
        ClusterChanges(
            group: group, urls: others.compactMap(\.servingURL), own: own, survey: survey, deadline: starter.deadline)
    }

    func remove(_ member: EtcdMember) async throws {
        if let url = group.sightings.first(where: { $0.isLeader && $0.member.id == member.id })?.servingURL,
            let heir = others.first(where: { !outvoted.contains($0.member.name) })
        {
            // Otherwise the others elect a leader after the removal.
            try? await survey.client(at: url).moveLeader(to: heir.member.id)
        }
        // A removed member ends by itself, and with it each unit that has `BindsTo=`.
        try await starter.service?.noteDependants()
        try await changes.remove(member)
        try starter.note("removed the member \(member.label.inert) (\(member.id))")
    }

    /// Adds the member, and gives it the list that the cluster has then.
    func addLearner() async throws -> MemberID? {
        for member in group.hidden where !member.matches(own) {
            try await changes.make("change the peer URL of \(member.label)") { client, _ in
                _ = try await client.memberUpdate(member.id, peerURLs: member.foundAt)
            }
        }
        let members: [EtcdMember] = try await changes.make("add a learner") { client, list in
            list.contains { $0.name.isEmpty && $0.hasAddress(of: own) }
                ? list : try await client.memberAdd(peerURLs: own.peerURLs, isLearner: true).members
        }
        try starter.configure(for: members)
        return members.first(where: own.hasAddress)?.id
    }

    private func answers(at url: String, as id: MemberID) async -> Bool {
        guard let client = try? survey.client(at: url, isAnonymous: true) else { return false }
        defer { client.close() }
        do throws(EtcdError) {
            return try await client.status().header.memberID == id
        } catch {
            return error.isDenial
        }
    }

    func promote(_ id: MemberID) async throws {
        // etcd promotes a learner that has nine tenths of the log. It answers clients only when it has applied its own arrival.
        try await starter.wait(for: "the learner has caught up") {
            for url in survey.clientURLs(of: own) where await answers(at: url, as: id) { return true }
            return false
        }
        try await changes.make("promote the learner") { client, list in
            if list.contains(where: { $0.id == id && $0.isLearner }) { try await client.memberPromote(id) }
        }
        // The alarm of a corrupt member outlives its removal, and stops all writes.
        try await changes.make("end the alarm of the former member") { client, list in
            for alarm in try await client.alarms()
            where alarm.kind == .corrupt && alarm.memberID != 0 && !list.contains(where: { $0.id == alarm.memberID }) {
                _ = try await client.deactivateAlarm(alarm)
            }
        }
    }
}
